namespace Cluster.Locks;

/// <summary>A request for a lock, or for permits of a semaphore, under a lease that the caller renews itself.</summary>
/// <param name="name">The name of the lock or semaphore.</param>
public sealed class LockLeaseRequest(string name)
{
    /// <summary>Gets the name of the lock or semaphore.</summary>
    public string Name => name;

    /// <summary>Gets the mode. The default is exclusive. A lease cannot be upgradeable.</summary>
    public LockMode Mode { get; init; }

    /// <summary>Gets the number of permits to acquire in the mode <see cref="LockMode.Permits"/>.</summary>
    public int Permits { get; init; } = 1;

    /// <summary>Gets the semaphore's total number of permits. All its users must agree on it.</summary>
    public int Limit { get; init; } = 1;

    /// <summary>Gets how long the lease lasts without a renewal, from 1 s to 1 h. The default is <c>Cluster:Locks:Lease</c>.</summary>
    public TimeSpan? Duration { get; init; }

    /// <summary>Gets how long to wait. Zero, the default, tries once.</summary>
    public TimeSpan Timeout { get; init; }

    /// <summary>Gets a new random ID of 16 to 128 characters. While the lease lasts, a retry with this ID returns the same lease.</summary>
    public string? RequestId { get; init; }

    /// <summary>Gets the holder's name in lock listings, at most 200 characters.</summary>
    public string? Owner { get; init; }
}
