namespace Cluster.Silo.Locks.Protocol;

/// <summary>The content of a store as of one read or write.</summary>
/// <param name="Home">The store.</param>
/// <param name="Document">The content, or null if the store was empty.</param>
/// <param name="Version">The document's ETag or register version.</param>
internal sealed record StoredRecord(RecordHome Home, LockShardRecord? Document, object? Version)
{
    public RecordRole Role => Document?.Role ?? RecordRole.Missing;

    /// <summary>The record or note in the document, without its role, or an empty record if there is no document.</summary>
    public LockShardRecord Record => Document is null ? new() : Document with { Role = RecordRole.Live };

    public long Epoch => Document?.Epoch ?? 0;

    /// <summary>Whether an activation could take over here. A shard that was never used begins in its row.</summary>
    public bool IsLive => Role == RecordRole.Live || (Role == RecordRole.Missing && Home == RecordHome.Row);
}
