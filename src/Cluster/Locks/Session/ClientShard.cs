using System.Runtime.InteropServices;
using Cluster.Locks.Protocol;

namespace Cluster.Locks.Session;

/// <summary>A client process's state for one shard: the link, the pooled locks and the current sender.</summary>
internal sealed class ClientShard
{
    private readonly Lock _gate = new();
    private readonly Queue<Action<TimeSpan>> _later = new();
    private readonly LockSession _session;

    // Whether the shard is in its sender's outbox: with a request that is due, and with one that can wait.
    private bool _isReady;
    private bool _isNoted;

    public ClientShard(LockSession session, LockLink link)
    {
        _session = session;
        Link = link;
        Grain = session.Grains.GetGrain<ILockShardGrain>(link.Shard);
        Sender = new LockSender(session, Grain);
        Deferred = new DeferredCallers(this);
    }

    public LockLink Link { get; }

    /// <summary>
    /// The shard's grain. It is resolved once, when a failure can still be thrown to the first caller. A client that has lost all silos
    /// cannot resolve grain references.
    /// </summary>
    public ILockShardGrain Grain { get; }

    /// <summary>The exclusive locks for which this process's callers share one claim.</summary>
    public Dictionary<string, PooledLock> Pooled { get; } = [];

    public DeferredCallers Deferred { get; }

    /// <summary>The current sender, shared by all shards that are believed to be on the same silo.</summary>
    public LockSender Sender { get; private set; }

    public LockSession Session => _session;

    /// <summary>
    /// Locks the shard's state, which may be changed only inside this scope. Disposing the scope schedules any pending output.
    /// </summary>
    public Work Enter()
    {
        _gate.Enter();
        return new Work(this);
    }

    /// <summary>Defers an action to the end of the current scope, so that link callbacks do not reenter the link.</summary>
    public void Later(Action<TimeSpan> action) => _later.Enqueue(action);

    /// <summary>Returns the lock that a caller shares with the others of this process, or null if it needs a claim of its own.</summary>
    public PooledLock? FindPool(LockTerms terms, bool sticky, LockRequester behalf)
    {
        var isPooled = terms.Mode == LockMode.Exclusive && _session.Options.PassedOnLocally > 0 && behalf.IsAnonymous;
        if (!isPooled)
            return null;

        var pooled = CollectionsMarshal.GetValueRefOrAddDefault(Pooled, terms.Name, out _) ??= new PooledLock(this, terms);
        pooled.IsSticky = sticky;
        return pooled;
    }

    /// <summary>Requests a lock for a caller.</summary>
    public IClaimManager Ask(LocalWaiter waiter, LockTerms terms, bool sticky, LockRequester behalf, TimeSpan now)
    {
        if (FindPool(terms, sticky, behalf) is not { } pooled)
        {
            var own = new UnpooledLock(this, terms, waiter, behalf.Owner, behalf.Transaction);
            own.Ask(now);
            return own;
        }

        if (pooled.TryTake(now) is { } here)
            waiter.SetResult(here);
        else
            pooled.Enqueue(waiter, now);
        return pooled;
    }

    public void SendBy(LockSender sender)
    {
        // A late response may refer to an abandoned sender, which will never send again.
        if (Sender == sender || sender.IsAbandoned)
            return;
        Sender = sender;
        _isReady = _isNoted = false;
    }

    /// <summary>Takes this shard's request for an outgoing batch. Called without the shard's lock.</summary>
    public LockRequest? TakeRequest()
    {
        using (Enter())
        {
            _isReady = _isNoted = false;
            return Link.Take(_session.Now, piggyback: true);
        }
    }

    private (LockSender? Sender, bool CanWait) Settle()
    {
        var now = _session.Now;
        while (_later.TryDequeue(out var action))
            action(now);
        Deferred.Admit(now);
        var due = Link.SendDue;
        (LockSender?, bool) toAdd = default;
        if (due <= now)
        {
            (toAdd, _isReady) = ((_isReady ? null : Sender, false), true);
            Sender.DetourIfStuck(now);
            due = now + _session.Settings.RetransmitAfter; // to see whether the sender is stuck
        }
        else if (Link.HasDeferredOutput && !_isNoted)
        {
            (toAdd, _isNoted) = ((Sender, true), true);
        }

        _session.WakeAt(due < Link.TickDue ? due : Link.TickDue);
        return toAdd;
    }

    internal readonly ref struct Work(ClientShard shard)
    {
        public void Dispose()
        {
            (LockSender? Sender, bool CanWait) toAdd;
            try
            {
                toAdd = shard.Settle();
            }
            finally
            {
                shard._gate.Exit();
            }

            toAdd.Sender?.Add(shard, toAdd.CanWait);
        }
    }
}
