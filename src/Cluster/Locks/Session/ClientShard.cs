using Cluster.Locks.Protocol;

namespace Cluster.Locks.Session;

/// <summary>
/// One shard as a client process sees it: the link, the locks of its names that callers here share, and the way messages go.
/// </summary>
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
    }

    public LockLink Link { get; }

    /// <summary>
    /// The shard in the cluster. It is looked up once, while its first caller can be told of a failure: a client that reaches no silo any
    /// more knows no grains.
    /// </summary>
    public ILockShardGrain Grain { get; }

    /// <summary>Exclusive locks that callers of this process share a claim for.</summary>
    public Dictionary<string, PooledLock> Pooled { get; } = [];

    /// <summary>Whoever sends for this shard just now: one sender for all shards on one silo, as far as is known.</summary>
    public LockSender Sender { get; private set; }

    public LockSession Session => _session;

    /// <summary>
    /// Begins a piece of work; everything here but <see cref="Enter"/> is for use within one. Its end sends what is to be sent.
    /// </summary>
    public Work Enter()
    {
        _gate.Enter();
        return new Work(this);
    }

    /// <summary>Does something when the link is done with what it does now, still within this piece of work.</summary>
    public void Later(Action<TimeSpan> action) => _later.Enqueue(action);

    public void SendBy(LockSender sender)
    {
        // A late answer may still name a sender that was given up meanwhile, and that will never send again.
        if (Sender == sender || sender.IsAbandoned)
            return;
        Sender = sender;
        _isReady = _isNoted = false;
    }

    /// <summary>The shard's part of a message that leaves now. Called from outside the shard.</summary>
    public LockRequest? TakeRequest()
    {
        using (Enter())
        {
            _isReady = _isNoted = false;
            return Link.Take(_session.Now, inCompany: true);
        }
    }

    private (LockSender? Sender, bool CanWait) Settle()
    {
        var now = _session.Now;
        while (_later.TryDequeue(out var action))
            action(now);
        var due = Link.SendDue;
        (LockSender?, bool) toAdd = default;
        if (due <= now)
        {
            (toAdd, _isReady) = ((_isReady ? null : Sender, false), true);
            Sender.DetourIfStuck(now);
            due = now + _session.Settings.RetransmitAfter; // to see whether the sender is stuck
        }
        else if (Link.HasLazyWords && !_isNoted)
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
