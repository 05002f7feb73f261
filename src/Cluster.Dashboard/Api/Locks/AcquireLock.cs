using System.Text.Json.Serialization;
using Cluster.Locks;
using Cluster.Shared;

namespace Cluster.Dashboard.Api;

/// <summary>How to acquire a lock. Other fields are refused: the silos set the length of the lease.</summary>
/// <param name="RequestId">
/// A new random UUID for each acquisition. If the response is lost, retry with the same ID to get the same lease.
/// </param>
/// <param name="WaitSeconds">How long to wait for the lock: 0 to 300. With 0, the default, it tries once.</param>
/// <param name="Owner">The holder's name in lock listings; by default the user's name.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record AcquireLock(string? RequestId = null, double WaitSeconds = 0, string? Owner = null)
{
    /// <exception cref="ArgumentException">The wait is out of range.</exception>
    internal TimeSpan Wait() => WaitSeconds is >= 0 and <= 300
        ? TimeSpan.FromSeconds(WaitSeconds)
        : throw new ArgumentException($"waitSeconds is {WaitSeconds}; it must be from 0 to 300.");
}

/// <summary>The lease to renew or release.</summary>
/// <param name="Lease">The lease ID that acquire returned.</param>
internal sealed record HeldLease([property: JsonRequired] string Lease);

/// <summary>A lock that the caller holds until waitedSeconds + seconds after it sent the request.</summary>
/// <param name="Name">The lock.</param>
/// <param name="FencingToken">Greater than that of every earlier holder: decimal digits, in a string.</param>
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
