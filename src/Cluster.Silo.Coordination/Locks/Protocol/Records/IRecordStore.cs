namespace Cluster.Silo.Locks.Protocol;

/// <summary>A linearizable store for one shard's record. A call that throws may have taken effect, or may do so later.</summary>
internal interface IRecordStore
{
    Task<StoredRecord> ReadAsync();

    /// <summary>Writes a document if the store still has the version of <paramref name="over"/>; returns null if it has another.</summary>
    Task<StoredRecord?> TryWriteAsync(StoredRecord over, LockShardRecord document);
}
