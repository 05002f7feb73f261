namespace Cluster.Locks;

/// <summary>Usage counts for the cluster's locks.</summary>
/// <param name="Held">
/// The number of requests that currently hold a lock. A lock with three readers counts three times. A lock that a process passes among its
/// own callers counts once.
/// </param>
/// <param name="Waiting">The number of requests that are currently waiting.</param>
/// <param name="Grants">The number of requests granted, immediately or after waiting.</param>
/// <param name="HandOffs">The number of requests granted after waiting for another holder.</param>
/// <param name="Expired">The number of grants lost because the client's lease expired.</param>
/// <param name="Broken">The number of grants lost because the lock was broken.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Locks.LockStatistics")]
public sealed record LockStatistics(
    [property: Id(0)] long Held,
    [property: Id(1)] long Waiting,
    [property: Id(2)] long Grants,
    [property: Id(3)] long HandOffs,
    [property: Id(4)] long Expired,
    [property: Id(5)] long Broken)
{
    /// <summary>Gets an instance in which all counts are zero.</summary>
    public static LockStatistics None { get; } = new(0, 0, 0, 0, 0, 0);

    /// <summary>Adds the counts of two instances.</summary>
    public static LockStatistics operator +(LockStatistics left, LockStatistics right)
    {
        ArgumentNullException.ThrowIfNull(left);
        ArgumentNullException.ThrowIfNull(right);
        return new LockStatistics(
            left.Held + right.Held,
            left.Waiting + right.Waiting,
            left.Grants + right.Grants,
            left.HandOffs + right.HandOffs,
            left.Expired + right.Expired,
            left.Broken + right.Broken);
    }

    /// <inheritdoc cref="op_Addition"/>
    public static LockStatistics Add(LockStatistics left, LockStatistics right) => left + right;
}
