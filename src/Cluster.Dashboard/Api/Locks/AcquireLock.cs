using System.Text.Json.Serialization;
using Cluster.Locks;
using Cluster.Shared;

namespace Cluster.Dashboard.Api;

/// <summary>How to acquire a lock.</summary>
/// <param name="RequestId">
/// A new random UUID for each acquisition. If the response is lost, retry with the same ID to get the same lease.
/// </param>
/// <param name="WaitSeconds">How long to wait for the lock: 0 to 300. With 0, the default, it tries once.</param>
/// <param name="Owner">The holder's name in lock listings; by default the user's name.</param>
/// <param name="LeaseSeconds">How long the lease lasts without a renewal: 1 to 3600. By default Cluster:Locks:Lease.</param>
internal record AcquireLock(string? RequestId = null, double WaitSeconds = 0, string? Owner = null, double? LeaseSeconds = null)
{
    /// <exception cref="ArgumentException">A time is out of range.</exception>
    internal LockLeaseRequest For(string name, LockMode mode, string owner) => new(name)
    {
        Mode = mode,
        Permits = (this as AcquirePermits)?.Permits ?? 1,
        Limit = (this as AcquirePermits)?.Limit ?? 1,
        Duration = LeaseSeconds is { } lease ? Seconds("leaseSeconds", lease, 1, 3600) : null,
        Timeout = Seconds("waitSeconds", WaitSeconds, 0, 300),
        RequestId = RequestId,
        Owner = owner,
    };

    private static TimeSpan Seconds(string field, double seconds, int min, int max) => seconds >= min && seconds <= max
        ? TimeSpan.FromSeconds(seconds)
        : throw new ArgumentException($"{field} is {seconds}; it must be from {min} to {max}.");
}

/// <summary>How to acquire permits of a semaphore.</summary>
/// <param name="Limit">The semaphore's total number of permits. All its users must agree on it.</param>
/// <param name="Permits">The number of permits to acquire.</param>
internal sealed record AcquirePermits([property: JsonRequired] int Limit, int Permits = 1) : AcquireLock;

/// <summary>The lease to renew or release.</summary>
/// <param name="Lease">The lease ID that acquire returned.</param>
internal sealed record HeldLease([property: JsonRequired] string Lease);

/// <summary>A lock that the caller holds until waitedSeconds + seconds after it sent the request.</summary>
/// <param name="Name">The lock.</param>
/// <param name="FencingToken">Greater than that of every earlier exclusive holder: decimal digits, in a string.</param>
/// <param name="Lease">The id with which to renew and release the lock, at any dashboard of the cluster.</param>
/// <param name="Seconds">How long the lease lasts. Renew it after a third of that.</param>
/// <param name="WaitedSeconds">How long the request waited for the lock.</param>
internal sealed record LockHeld(string Name, string FencingToken, string Lease, double Seconds, double WaitedSeconds)
{
    public static LockHeld From(string name, LockLease lease) =>
        new(name, LockInUse.Token(lease.FencingToken), lease.Id, lease.Duration.TotalSeconds, lease.Waited.TotalSeconds);
}

/// <summary>The caller does not hold the lock any more.</summary>
/// <param name="Released">False when the lock was not held under this lease, as when a release is repeated.</param>
internal sealed record LockReleased(bool Released);
