using Cluster.Locks;
using Cluster.Locks.Protocol;
using Cluster.Locks.Session;
using Cluster.Messaging;
using Cluster.Messaging.Hosting;
using Orleans.Concurrency;
using Orleans.Placement;

namespace Cluster.Silo.Locks;

/// <summary>
/// Passes calls for leases to their shard. Compatibility(0.3.0): While a silo of 0.3.0 is in the cluster, this silo's
/// <see cref="LockKeeper"/> serves them.
/// </summary>
[Reentrant, Immovable, CollectionAgeLimit(AlwaysActive = true)]
[GrainType("lockkeeper")]
internal sealed class LockKeeperGrain(LockKeeper keeper, IClusterManifestProvider manifests, TimeProvider time) : Grain, ILockKeeperGrain
{
    private LeaseCalls Shard => new(GrainFactory, time);

    public Task<LeaseReply> AcquireAsync(string name, string request, string? owner, TimeSpan wait) =>
        keeper.Has((name, request)) || LockShardGrain.HasOldSilo(manifests)
            ? keeper.AcquireAsync((name, request), owner, wait)
            : Shard.HoldAsync(new(name, request) { Terms = new(name, LockMode.Exclusive), Owner = owner, Wait = wait });

    public async Task<LockLease?> RenewAsync(string name, string request, long token) =>
        keeper.Renew((name, request), token) ?? (await Shard.HoldAsync(new(name, request) { Token = token })).Lease;

    public async Task<bool> ReleaseAsync(string name, string request, long token) => keeper.Release((name, request), token)
        || (await Shard.SendAsync(new(name, request) { Token = token, IsRelease = true })).Outcome == LeaseOutcome.Released;
}

/// <summary>
/// Compatibility(0.3.0): Holds locks during an upgrade from 0.3.0, and releases each lock when its caller's lease expires.
/// </summary>
/// <remarks>
/// A caller's lease never outlasts the lease that the shard has confirmed to the keeper's session. That session is never closed. If this
/// silo stops or crashes, the shard waits for the session's lease to expire, so all callers' leases remain valid.
/// </remarks>
internal sealed class LockKeeper(IGrainFactory grains, Links links) : IDisposable
{
    /// <summary>How long one call waits for a grant.</summary>
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(500);

    /// <summary>How long a waiting request stays queued after its caller's last poll.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(3);

    private readonly LockSession _session = LockSession.WithDefaults(grains, links);
    private readonly Dictionary<(string Name, string Request), Kept> _kept = [];
    private readonly Lock _gate = new();

    public async Task<LeaseReply> AcquireAsync((string Name, string Request) key, string? owner, TimeSpan wait)
    {
        Kept? kept;
        lock (_gate)
        {
            if (_kept.TryGetValue(key, out kept) && kept.Handle is { IsHeld: false })
                Drop(kept);
            if (!_kept.TryGetValue(key, out kept))
                _kept.Add(key, kept = Ask(key, owner, wait > TimeSpan.Zero));
            if (kept.Handle is null)
                KeepUntil(kept, _session.Now + Grace);
        }

        var gaveUp = kept.Queues && wait == TimeSpan.Zero;
        var timeout = kept.Queues && wait < Poll ? wait : Poll;
        await ((Task)kept.Grant).WaitAsync(timeout, _session.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_gate)
        {
            if (_kept.GetValueOrDefault(key) != kept)
                return new LeaseReply(null, IsPending: true);

            // Read first: a grant that arrives after this line must not be mistaken for a refusal.
            var isAnswered = kept.Grant.IsCompleted;
            if (Promise(kept) is { } lease)
                return new LeaseReply(lease, IsPending: false);
            if (!isAnswered && !gaveUp)
                return new LeaseReply(null, IsPending: true);
            Drop(kept);
        }

        if (kept.Grant.IsFaulted)
            await kept.Grant.ConfigureAwait(false);
        return new LeaseReply(null, IsPending: false);
    }

    public bool Has((string Name, string Request) key)
    {
        lock (_gate)
            return _kept.ContainsKey(key);
    }

    public LockLease? Renew((string Name, string Request) key, long token)
    {
        lock (_gate)
            return Find(key, token) is { } kept ? Promise(kept) : null;
    }

    public bool Release((string Name, string Request) key, long token)
    {
        lock (_gate)
        {
            if (Find(key, token) is not { } kept)
                return false;
            Drop(kept);
            return true;
        }
    }

    /// <summary>Stops the session without releasing any locks.</summary>
    public void Dispose() => _session.Dispose();

    private Kept? Find((string Name, string Request) key, long token)
    {
        if (!_kept.TryGetValue(key, out var kept))
            return null;
        return kept.Handle is { IsHeld: true } held && held.FencingToken == token ? kept : null;
    }

    private Kept Ask((string Name, string Request) key, string? owner, bool queues)
    {
        var withdrawal = new CancellationTokenSource();
        var timeout = queues ? Timeout.InfiniteTimeSpan : TimeSpan.Zero;
        var grant = _session.ClaimAsync(new LockTerms(key.Name, LockMode.Exclusive), owner, timeout, withdrawal.Token).AsTask();
        var kept = new Kept(key, grant, queues, withdrawal);
        kept.Timer = _session.Time.CreateTimer(_ => HostWork.Run(kept, Expire), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        return kept;
    }

    private LockLease? Promise(Kept kept)
    {
        // Read before IsHeld: afterwards it could be the lease of a link that has lost this lock.
        var until = _session.ShardOf(kept.Key.Name).Link.HeldUntil;
        var left = until - _session.Now;
        if (kept.Handle is not { IsHeld: true } held || left <= TimeSpan.Zero)
            return null;
        KeepUntil(kept, until);
        return ClusterLocks.LeaseOf(kept.Key.Request, held.FencingToken, left);
    }

    private void KeepUntil(Kept kept, TimeSpan until)
    {
        if (until > kept.Until)
            kept.Until = until;
        var left = kept.Until - _session.Now;
        kept.Timer.Change(TimeSpan.FromMilliseconds(Math.Max(1, left.TotalMilliseconds)), Timeout.InfiniteTimeSpan);
    }

    private void Expire(Kept kept)
    {
        lock (_gate)
        {
            if (_kept.GetValueOrDefault(kept.Key) != kept)
                return;
            if (_session.Now < kept.Until)
                KeepUntil(kept, kept.Until);
            else
                Drop(kept);
        }
    }

    private void Drop(Kept kept)
    {
        _kept.Remove(kept.Key);
        kept.Timer.Dispose();
        kept.Withdrawal.Cancel();

        // A grant may already be in flight.
        _ = kept.Grant.ContinueWith(
            _ => kept.Handle?.Dispose(), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
    }

    /// <summary>A request that waits or holds.</summary>
    private sealed class Kept((string Name, string Request) key, Task<LockHandle?> grant, bool queues, CancellationTokenSource withdrawal)
    {
        public (string Name, string Request) Key => key;

        public Task<LockHandle?> Grant => grant;

        /// <summary>False for a request that tries once.</summary>
        public bool Queues => queues;

        public CancellationTokenSource Withdrawal => withdrawal;

#pragma warning disable RS0030 // The task has completed.
        public LockHandle? Handle => grant.IsCompletedSuccessfully ? grant.Result : null;
#pragma warning restore RS0030

        /// <summary>When the request ends unless its caller calls again.</summary>
        public TimeSpan Until { get; set; }

        public ITimer Timer { get; set; } = null!;
    }
}
