using System.Buffers.Binary;
using System.Security.Cryptography;
using Cluster.Backup;
using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Layout;
using Cluster.Silo.Transactions.Hosting;

namespace Cluster.Silo.Backup;

/// <summary>Writes a <see cref="BackupFile"/> to a stream, and counts its records for the summary.</summary>
internal sealed class BackupWriter : IDisposable
{
    private const int FlushBytes = 256 << 10;

    private readonly Stream _to;
    private readonly CancellationToken _cancellation;
    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private readonly ByteWriter _buffer = new();
    private readonly ByteWriter _record = new();
    private readonly byte[] _length = new byte[sizeof(int)];
    private long _registers;
    private long _participants;
    private long _sagas;
    private long _rows;
    private bool _hasEndedRecords;

    public BackupWriter(Stream to, CancellationToken cancellationToken)
    {
        (_to, _cancellation) = (to, cancellationToken);
        _buffer.WriteBytes(BackupFile.Signature);
        _buffer.Write(BackupFile.Format);
    }

    /// <summary>The tables whose files are inside the backup.</summary>
    public BackupTable[] Tables { get; set; } = [];

    public ValueTask WriteAsync(BackupContent content)
    {
        Count(content);
        _record.Clear();
        content.Encode(_record);
        WriteLength(_record.Length);
        _buffer.WriteBytes(_record.Written);
        return _buffer.Length < FlushBytes ? ValueTask.CompletedTask : FlushAsync();
    }

    /// <summary>Writes the registers of a shard.</summary>
    public async Task WriteAsync(int shard, ShardContent content)
    {
        var counted = new HashSet<string>(StringComparer.Ordinal);
        foreach (var (key, state) in content.Convergent)
        {
            // A weaker write decides whether its register exists.
            if (state.Value is not null)
                counted.Add(key[1..]);
            if (state.Value is not { Value: null })
                _registers++;
            await WriteAsync(new BackupContent.Convergent(shard, key, state));
        }

        foreach (var (name, value) in content.Registers)
        {
            if (!ReservedNames.Has(name) && !counted.Contains(name) && BackupContent.IsData(name, value.Value))
                _registers++;
            await WriteAsync(LockEpochs.FromRegister(name, value.Value) ?? (BackupContent)new BackupContent.Register(name, value.Value));
        }
    }

    /// <summary>Writes bytes after the last record.</summary>
    public ValueTask AppendAsync(ReadOnlyMemory<byte> bytes)
    {
        EndRecords();
        _buffer.WriteBytes(bytes.Span);
        return _buffer.Length < FlushBytes ? ValueTask.CompletedTask : FlushAsync();
    }

    /// <summary>Writes the summary and the checksum.</summary>
    public async Task EndAsync(DateTimeOffset takenAt, string clusterId, IReadOnlyList<string> absentSilos, IEnumerable<string> omitted)
    {
        EndRecords();
        _buffer.WriteBytes(BackupFile.Tail(new BackupSummary
        {
            TakenAt = takenAt,
            ClusterId = clusterId,
            Registers = _registers,
            TransactionalGrains = _participants,
            Sagas = _sagas,
            GrainStates = _rows,
            AbsentSilos = absentSilos,
            Tables = Tables,
            Omitted = [.. omitted, .. BackupFile.AlwaysOmitted],
        }));
        await FlushAsync();
        await _to.WriteAsync(_hash.GetHashAndReset(), _cancellation);
    }

    public void Dispose() => _hash.Dispose();

    private void Count(BackupContent content)
    {
        switch (content)
        {
            case BackupContent.Row row when BackupContent.IsData(row.Value):
                _rows++;
                break;
            case BackupContent.Register register when register.Name.StartsWith(ReservedNames.Participants, StringComparison.Ordinal):
                _participants += register.Name == ReservedNames.Participants + EpochFloor.Name ? 0 : 1;
                break;
            case BackupContent.Register register when register.Name.StartsWith(ReservedNames.Sagas, StringComparison.Ordinal):
                _sagas++;
                break;
        }
    }

    private void EndRecords()
    {
        if (!_hasEndedRecords)
            WriteLength(0);
        _hasEndedRecords = true;
    }

    private void WriteLength(int length)
    {
        BinaryPrimitives.WriteInt32LittleEndian(_length, length);
        _buffer.WriteBytes(_length);
    }

    private async ValueTask FlushAsync()
    {
        var bytes = _buffer.Written.ToArray();
        _buffer.Clear();
        _hash.AppendData(bytes);
        await _to.WriteAsync(bytes, _cancellation);
    }
}
