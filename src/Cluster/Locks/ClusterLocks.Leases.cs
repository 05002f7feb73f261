using System.Globalization;
using Cluster.Locks.Protocol;
using Cluster.Locks.Session;

namespace Cluster.Locks;

public sealed partial class ClusterLocks
{
    /// <summary>
    /// Acquires an exclusive lock that outlives this process: a silo keeps it while any process calls <see cref="RenewLeaseAsync"/> in
    /// time. A program that keeps running uses <see cref="AcquireAsync"/>, which is faster and renews itself.
    /// </summary>
    /// <param name="name">The lock.</param>
    /// <param name="timeout">How long to wait; zero tries once.</param>
    /// <param name="requestId">
    /// Makes the call safe to repeat: while the lease lasts, the same id gets the same lease. Use a new random one, of 16 to 128
    /// characters, for each acquisition. Callers that use the same id share the lock.
    /// </param>
    /// <param name="owner">What lists of locks call the holder; at most 200 characters.</param>
    /// <param name="cancellationToken">Stops waiting. The silo withdraws the request within seconds.</param>
    /// <returns>Null when the lock was not granted in time.</returns>
    /// <exception cref="ArgumentException">An argument is out of its range.</exception>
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

    /// <summary>Renews a lease of <see cref="TryAcquireLeaseAsync"/>. Safe to repeat.</summary>
    /// <returns>Null when it has expired, was released or broken, or the silo that kept it has ended.</returns>
    /// <exception cref="ArgumentException">The name or the id is not valid.</exception>
    public Task<LockLease?> RenewLeaseAsync(string name, string leaseId, CancellationToken cancellationToken = default)
    {
        var (request, token) = ParseLeaseId(leaseId);
        return Keeper(name).RenewAsync(name, request, token).WaitAsync(cancellationToken);
    }

    /// <summary>Releases a lease of <see cref="TryAcquireLeaseAsync"/>. Safe to repeat: it never releases a later grant.</summary>
    /// <returns>False when the lease had ended already.</returns>
    /// <exception cref="ArgumentException">The name or the id is not valid.</exception>
    public Task<bool> ReleaseLeaseAsync(string name, string leaseId, CancellationToken cancellationToken = default)
    {
        var (request, token) = ParseLeaseId(leaseId);
        return Keeper(name).ReleaseAsync(name, request, token).WaitAsync(cancellationToken);
    }

    /// <summary>The lease of a grant that is sure to last for <paramref name="left"/> on this process's clock.</summary>
    internal static LockLease LeaseOf(string request, long token, TimeSpan left) =>
        new(string.Create(CultureInfo.InvariantCulture, $"{token}.{request}"), token, OnAnotherClock(left), TimeSpan.Zero);

    /// <summary>The least that a time of this clock is on another, when each may drift by 1 %.</summary>
    private static TimeSpan OnAnotherClock(TimeSpan time) => time * 0.98;

    private static (string Request, long Token) ParseLeaseId(string leaseId) =>
        leaseId?.Split('.', 2) is [var digits, var request]
        && long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var token)
            ? (request, token)
            : throw new ArgumentException($"'{leaseId}' is not the id of a lease. Use the one that you got when you acquired the lock.");

    private ILockKeeperGrain Keeper(string name) => _session.Grains.GetGrain<ILockKeeperGrain>(LockShards.Of(Checked(name)));
}
