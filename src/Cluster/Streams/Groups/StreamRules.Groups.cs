namespace Cluster.Streams.Protocol;

/// <summary>The rules of tops and of running groups that expire.</summary>
internal partial class StreamRules
{
    /// <summary>Whether an unchanged row returns to a top when another row falls.</summary>
    public virtual bool RefillsTops => true;

    /// <summary>Whether an epoch stores which pairs it removed.</summary>
    public virtual bool StoresRemovedPairs => true;

    /// <summary>Whether a group expires in a gap between its events that the watermark passes in one move.</summary>
    public virtual bool ExpiresBetweenEvents => true;

    /// <summary>Whether a group that expires keeps the later events that it has already counted.</summary>
    public virtual bool KeepsEventsAfterExpiry => true;
}
