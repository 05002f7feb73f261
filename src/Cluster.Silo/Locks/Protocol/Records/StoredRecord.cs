namespace Cluster.Silo.Locks.Protocol;

/// <summary>What a store held when it was read or written.</summary>
/// <param name="Home">The store.</param>
/// <param name="Document">What it held; null for nothing.</param>
/// <param name="Version">The store's ETag or version of it.</param>
internal sealed record StoredRecord(RecordHome Home, LockShardRecord? Document, object? Version)
{
    public RecordRole Role => Document?.Role ?? RecordRole.Missing;

    /// <summary>The record or note in the document; that of a shard that was never used when there is none.</summary>
    public LockShardRecord Record => Document?.Kept ?? Document ?? new LockShardRecord();

    public long Epoch => Record.Epoch;

    /// <summary>Whether an activation could take over here. A shard that was never used begins in its row.</summary>
    public bool IsLive => Role == RecordRole.Live || (Role == RecordRole.Missing && Home == RecordHome.Row);
}
