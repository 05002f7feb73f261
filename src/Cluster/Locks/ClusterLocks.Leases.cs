using System.Globalization;
using Cluster.Locks.Protocol;
using Cluster.Locks.Session;

namespace Cluster.Locks;

public sealed partial class ClusterLocks
{
    /// <summary>
    /// Tries to acquire an exclusive lock that outlives this process. A silo holds the lock as long as some process calls
    /// <see cref="RenewLeaseAsync"/> in time. Long-running programs should use <see cref="AcquireAsync"/>, which is faster and renews
    /// automatically.
    /// </summary>
    /// <param name="name">The name of the lock.</param>
    /// <param name="timeout">How long to wait. Zero tries once.</param>
    /// <param name="requestId">
    /// Makes the call safe to retry: while the lease lasts, the same ID returns the same lease. Use a new random ID of 16 to 128 characters
    /// for each acquisition. Callers that use the same ID share the lock.
    /// </param>
    /// <param name="owner">The holder's name in lock listings, at most 200 characters.</param>
    /// <param name="cancellationToken">Cancels the wait. The silo withdraws the request within seconds.</param>
    /// <returns>The lease, or null if the lock was not granted in time.</returns>
    /// <exception cref="ArgumentException">An argument is out of range.</exception>
    public async Task<LockLease?> TryAcquireLeaseAsync(
        string name,
        TimeSpan timeout = default,
        string? requestId = null,
        string? owner = null,
        CancellationToken cancellationToken = default)
    {
        LockSession.CheckTimeout(timeout);
        requestId ??= Guid.NewGuid().ToString("N");
        if (requestId.Length is < 16 or > 128)
            throw new ArgumentException($"requestId has {requestId.Length} characters; it needs 16 to 128. Use a new random UUID.");
        owner = LockOwner.Checked(owner);

        var keeper = Keeper(name);
        var began = _session.Now;
        while (true)
        {
            var waited = _session.Now - began;
            var wait = timeout == Timeout.InfiniteTimeSpan ? TimeSpan.MaxValue : timeout > waited ? timeout - waited : TimeSpan.Zero;
            var reply = await keeper.AcquireAsync(name, requestId, owner, wait).WaitAsync(cancellationToken).ConfigureAwait(false);
            if (reply.Lease is { } lease)
                return lease with { Waited = OnAnotherClock(waited) };
            if (!reply.IsPending && wait == TimeSpan.Zero)
                return null;
        }
    }

    /// <summary>Renews a lease acquired with <see cref="TryAcquireLeaseAsync"/>. Safe to retry.</summary>
    /// <returns>The renewed lease, or null if the lease has expired, was released or broken, or its silo has exited.</returns>
    /// <exception cref="ArgumentException">The name or the lease ID is invalid.</exception>
    public Task<LockLease?> RenewLeaseAsync(string name, string leaseId, CancellationToken cancellationToken = default)
    {
        var (request, token) = ParseLeaseId(leaseId);
        return Keeper(name).RenewAsync(name, request, token).WaitAsync(cancellationToken);
    }

    /// <summary>
    /// Releases a lease acquired with <see cref="TryAcquireLeaseAsync"/>. Safe to retry: it never releases a later grant.
    /// </summary>
    /// <returns>False if the lease had already ended.</returns>
    /// <exception cref="ArgumentException">The name or the lease ID is invalid.</exception>
    public Task<bool> ReleaseLeaseAsync(string name, string leaseId, CancellationToken cancellationToken = default)
    {
        var (request, token) = ParseLeaseId(leaseId);
        return Keeper(name).ReleaseAsync(name, request, token).WaitAsync(cancellationToken);
    }

    /// <summary>The lease of a grant that is sure to last for <paramref name="left"/> on this process's clock.</summary>
    internal static LockLease LeaseOf(string request, long token, TimeSpan left) =>
        new(string.Create(CultureInfo.InvariantCulture, $"{token}.{request}"), token, OnAnotherClock(left), TimeSpan.Zero);

    /// <summary>A lower bound for a duration as measured by another clock, when each clock may drift by 1%.</summary>
    private static TimeSpan OnAnotherClock(TimeSpan time) => time * 0.98;

    private static (string Request, long Token) ParseLeaseId(string leaseId) =>
        leaseId?.Split('.', 2) is [var digits, var request]
        && long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var token)
            ? (request, token)
            : throw new ArgumentException($"'{leaseId}' is not the id of a lease. Use the one that you got when you acquired the lock.");

    private ILockKeeperGrain Keeper(string name) => _session.Grains.GetGrain<ILockKeeperGrain>(LockShards.Of(Checked(name)));
}
