using System.Globalization;
using Cluster.Locks.Protocol;
using Cluster.Locks.Session;

namespace Cluster.Locks;

public sealed partial class ClusterLocks
{
    /// <summary>
    /// Tries to acquire an exclusive lock that outlives this process and any silo. The lock stays held as long as some process calls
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
    public Task<LockLease?> TryAcquireLeaseAsync(
        string name,
        TimeSpan timeout = default,
        string? requestId = null,
        string? owner = null,
        CancellationToken cancellationToken = default) =>
        TryAcquireLeaseAsync(new LockLeaseRequest(name) { Timeout = timeout, RequestId = requestId, Owner = owner }, cancellationToken);

    /// <summary>Tries to acquire a lease of a chosen mode and duration. Renew and release it like any other lease.</summary>
    /// <returns>The lease, or null if it was not granted in time.</returns>
    /// <exception cref="ArgumentException">A property of the request is out of range.</exception>
    /// <exception cref="LockRefusedException">The semaphore is in use with another limit.</exception>
    public async Task<LockLease?> TryAcquireLeaseAsync(LockLeaseRequest request, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(request);
        var (call, timeout) = (CallOf(request), request.Timeout);
        var began = _session.Now;
        while (true)
        {
            var waited = _session.Now - began;
            var wait = timeout == Timeout.InfiniteTimeSpan ? TimeSpan.MaxValue : timeout > waited ? timeout - waited : TimeSpan.Zero;
            if (await HoldAsync(call with { Wait = wait }, cancellationToken).ConfigureAwait(false) is { } lease)
                return lease with { Waited = OnAnotherClock(waited) };
            if (wait == TimeSpan.Zero)
                return null;
        }
    }

    /// <summary>Renews a lease. Safe to retry.</summary>
    /// <returns>The renewed lease, or null if the lease has expired, or was released or broken.</returns>
    /// <exception cref="ArgumentException">The name or the lease ID is invalid.</exception>
    public Task<LockLease?> RenewLeaseAsync(string name, string leaseId, CancellationToken cancellationToken = default)
    {
        var (request, token) = ParseLeaseId(leaseId);
        return HoldAsync(new(Checked(name), request) { Token = token }, cancellationToken);
    }

    /// <summary>Releases a lease. Safe to retry: it never releases a later grant.</summary>
    /// <returns>False if the lease had already ended.</returns>
    /// <exception cref="ArgumentException">The name or the lease ID is invalid.</exception>
    public Task<bool> ReleaseLeaseAsync(string name, string leaseId, CancellationToken cancellationToken = default)
    {
        var (request, token) = ParseLeaseId(leaseId);
        return ReleaseAsync(new(Checked(name), request) { Token = token, IsRelease = true });

        async Task<bool> ReleaseAsync(LeaseCall call) =>
            (await SendAsync(call, cancellationToken).ConfigureAwait(false)).Outcome == LeaseOutcome.Released;
    }

    private static LeaseCall CallOf(LockLeaseRequest request)
    {
        LockSession.CheckTimeout(request.Timeout);
        var id = request.RequestId ?? Guid.NewGuid().ToString("N");
        var problem = request switch
        {
            _ when id.Length is < 16 or > 128 => $"requestId has {id.Length} characters; it needs 16 to 128. Use a new random UUID.",
            { Duration.TotalSeconds: < 1 or > 3600 } => $"The lease would last {request.Duration}; it must last from 1 s to 1 h.",
            { Mode: LockMode.Permits } when request.Permits < 1 || request.Permits > request.Limit =>
                $"permits is {request.Permits} and limit is {request.Limit}; permits must be from 1 to the limit.",
            { Mode: LockMode.Permits } or { Mode: LockMode.Exclusive or LockMode.Shared, Permits: 1, Limit: 1 } => null,
            _ => "A lease is exclusive, shared, or for permits. Only the last has permits and a limit.",
        };
        return problem is not null ? throw new ArgumentException(problem) : new(Checked(request.Name), id)
        {
            Terms = new(request.Name, request.Mode, request.Permits, request.Limit),
            Duration = request.Duration,
            Owner = LockOwner.Checked(request.Owner),
        };
    }

    /// <summary>A lower bound for a duration as measured by another clock, when each clock may drift by 1%.</summary>
    private static TimeSpan OnAnotherClock(TimeSpan time) => time * 0.98;

    private static (string Request, long Token) ParseLeaseId(string leaseId) =>
        leaseId?.Split('.', 2) is [var digits, var request]
        && long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var token)
            ? (request, token)
            : throw new ArgumentException($"'{leaseId}' is not the id of a lease. Use the one that you got when you acquired the lock.");

    /// <summary>Acquires or renews a lease. Returns null if the caller does not hold it.</summary>
    private async Task<LockLease?> HoldAsync(LeaseCall call, CancellationToken cancellationToken)
    {
        var (outcome, token, duration) = await SendAsync(call, cancellationToken).ConfigureAwait(false);
        return outcome == LeaseOutcome.Held
            ? new(string.Create(CultureInfo.InvariantCulture, $"{token}.{call.Request}"), token, OnAnotherClock(duration), TimeSpan.Zero)
            : null;
    }

    private Task<LeaseAnswer> SendAsync(LeaseCall call, CancellationToken cancellationToken) =>
        new LeaseCalls(_session.Grains, _session.Time).SendAsync(call).WaitAsync(cancellationToken);
}
