using System.Runtime.ExceptionServices;
using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Protocol;

namespace Cluster.Silo.Registers.Durability;

/// <summary>
/// Rebuilds replicas from the records of a log. It buffers records, and then applies the shards in parallel, each in the log's order.
/// </summary>
internal sealed class ShardReplay
{
    private const int MaxBufferBytes = 16 << 20;

    private readonly List<(byte Stream, int Start, int Length)>?[] _records = new List<(byte, int, int)>?[RegisterShards.Durable];
    private byte[] _buffer = [];
    private int _length;

    /// <summary>The replica of each shard that has a record. Complete after <see cref="Apply()"/>.</summary>
    public RegisterReplica?[] Replicas { get; } = new RegisterReplica?[RegisterShards.Durable];

    public void Add(byte stream, ReadOnlySpan<byte> record)
    {
        if (_length + record.Length > MaxBufferBytes)
            Apply();
        if (_length + record.Length > _buffer.Length)
            Array.Resize(ref _buffer, Math.Max(_length + record.Length, Math.Min(4 * _buffer.Length, MaxBufferBytes)));
        record.CopyTo(_buffer.AsSpan(_length));
        (_records[JournalCodec.ShardOf(record)] ??= []).Add((stream, _length, record.Length));
        _length += record.Length;
    }

    /// <summary>Applies the collected records.</summary>
    /// <exception cref="FormatException">A record is malformed or has an unknown kind.</exception>
    public void Apply()
    {
        try
        {
            Parallel.For(0, _records.Length, new ParallelOptions { MaxDegreeOfParallelism = Environment.ProcessorCount }, Apply);
            _length = 0;
        }
        catch (AggregateException failures)
        {
            ExceptionDispatchInfo.Throw(failures.InnerExceptions[0]);
        }
    }

    private void Apply(int shard)
    {
        if (_records[shard] is not { } records)
            return;
        var replica = Replicas[shard] ??= new RegisterReplica(0, []);
        foreach (var (stream, start, length) in records)
            replica.Replay(JournalCodec.DecodeRecord(stream, _buffer.AsSpan(start, length)).Entry);
        records.Clear();
    }
}
