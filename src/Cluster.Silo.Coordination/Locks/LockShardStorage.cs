using Cluster.Registers;
using Cluster.Silo.Locks.Protocol;
using Orleans.Storage;

namespace Cluster.Silo.Locks;

/// <summary>Reads and writes a shard's record for one activation. Each write is conditional on the previous version.</summary>
internal sealed class LockShardStorage(RecordStores stores)
{
    private StoredRecord? _last;

    /// <summary>Reads the record and remembers its version for the next write.</summary>
    public async Task<LockShardRecord> ReadForWriteAsync() => (_last = await stores.FindAsync()).Record;

    public async Task<LockShardRecord> ReadAsync() => (await stores.FindAsync()).Record;

    /// <summary>Replaces the record that was last written or read for writing.</summary>
    /// <exception cref="InconsistentStateException">Another activation has written the record since.</exception>
    public async Task WriteAsync(LockShardRecord record) => _last = await stores.TryReplaceAsync(_last!, record)
        ?? throw new InconsistentStateException("Another activation has written the record of the lock shard.");

    /// <summary>Writes the activation's last record, to the row if the register has no quorum.</summary>
    public async Task HandOverAsync(LockShardRecord record)
    {
        try
        {
            await WriteAsync(record);
        }
        catch (QuorumUnreachableException)
        {
            if (!await stores.TryLeaveAsync(record))
                throw;
        }
    }
}
