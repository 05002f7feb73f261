using System.Globalization;
using System.IO.Compression;
using System.Text.Json;
using Cluster.Registers;
using Cluster.Registers.Protocol;
using Cluster.Silo.Locks.Protocol;
using Cluster.Silo.Registers.Configuration;
using Cluster.Silo.Registers.Hosting;

namespace Cluster.Silo.Locks;

/// <summary>
/// A shard's register, which holds the row's JSON, deflated. This silo's own proposers execute the operations, because the register's home
/// may be the silo whose crash moved the shard here.
/// </summary>
internal sealed class LockShardRegister(RegisterDispatcher dispatcher, RegisterConfigurations configurations, int shard) : IRecordStore
{
    /// <summary>A larger hand-over (some 20,000 claims) is written without its claims, and the clients reclaim them.</summary>
    private const int MaxBytes = 512 << 10;

    private static readonly TimeSpan OperationTimeout = TimeSpan.FromSeconds(2);

    private readonly string _name = NameOf(shard);

    public static string NameOf(int shard) => string.Create(CultureInfo.InvariantCulture, $"{ReservedNames.Locks}{shard}");

    /// <summary>The JSON in a register's value.</summary>
    public static string Decode(byte[] value)
    {
        using var text = new StreamReader(new DeflateStream(new MemoryStream(value), CompressionMode.Decompress));
        return text.ReadToEnd();
    }

    public async Task<StoredRecord> ReadAsync()
    {
        var reply = await ExecuteAsync(Op(RegisterOpKind.Read));
        return reply.Value is { } value
            ? new StoredRecord(RecordHome.Register, LockShardRecord.Parse(Decode(value)), reply.Version)
            : new StoredRecord(RecordHome.Register, null, RegisterVersion.None);
    }

    public async Task<StoredRecord?> TryWriteAsync(StoredRecord over, LockShardRecord document)
    {
        var value = Encode(document);
        if (value.Length > MaxBytes && document.Claims is not null)
            value = Encode(document = document with { Claims = null });
        var reply = await ExecuteAsync(Op(RegisterOpKind.CompareAndSet) with { Value = value, Expected = (RegisterVersion)over.Version! });
        return reply.Kind == RegisterReplyKind.Done ? new StoredRecord(RecordHome.Register, document, reply.Version) : null;
    }

    private static byte[] Encode(LockShardRecord document)
    {
        using var bytes = new MemoryStream();
        using (var deflated = new DeflateStream(bytes, CompressionLevel.Fastest, leaveOpen: true))
            JsonSerializer.Serialize(deflated, document);
        return bytes.ToArray();
    }

    private RegisterOp Op(RegisterOpKind kind) =>
        new() { Id = new RegisterOpId(Guid.NewGuid(), 1), Name = _name, Kind = kind, Timeout = OperationTimeout };

    private async Task<RegisterReply> ExecuteAsync(RegisterOp op)
    {
        // Replica work must not continue on the grain's scheduler.
        var reply = await Task.Run(() => dispatcher.ExecuteHereAsync(op));
        if (reply.Kind is RegisterReplyKind.Done or RegisterReplyKind.Mismatch)
            return reply;
        var reason = configurations.Problem?.Reason ?? "No majority of its replicas answered in time: start the silos that are down, "
            + "with their register folders. Locks need a majority of the silos unless Cluster:Locks:KeepInRegisters was false before.";
        throw new QuorumUnreachableException($"The register of lock shard {shard} is not available. {reason}", !op.IsRead);
    }
}
