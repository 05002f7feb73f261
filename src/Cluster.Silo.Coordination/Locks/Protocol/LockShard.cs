using Cluster.Locks.Protocol;

namespace Cluster.Silo.Locks.Protocol;

/// <summary>
/// One activation of a shard: the holders and waiters of all locks whose names hash to it. It is a state machine without I/O. Its inputs
/// are messages, storage results and the silo's monotonic time. It sends messages and storage requests through its
/// <see cref="ILockShardHost"/>. Not thread-safe.
/// </summary>
/// <remarks>
/// <para>
/// Unused names take no memory: tokens increase per shard, so a free lock needs no state.
/// </para>
/// <para>
/// <b>Under any failure</b>, exclusive grants of a name have distinct tokens, and later epochs have higher tokens.
/// <b>While clock drift is within <see cref="LockTimes.MaxDrift"/></b>, no two clients consider a lock held in conflicting modes at the
/// same time, even with duplicate activations. Four rules ensure this. An activation grants and renews only for a limited time after
/// confirming its epoch. It revokes a lease only after a check that began once the lease had expired. A new activation grants nothing that
/// an earlier one's clients could hold until they have all checked in or their leases have expired. A client reclaims only locks that it
/// still held after the new epoch was acquired.
/// </para>
/// <para>
/// Sources: M. Burrows, "The Chubby Lock Service for Loosely-Coupled Distributed Systems" (OSDI 2006) for sessions, sequencers and the
/// failover in which clients report their locks to a new master; Hazelcast's FencedLock and M. Kleppmann, "How to do distributed locking"
/// (2016) for fencing tokens; ZooKeeper's lock recipe for queuing without a thundering herd.
/// </para>
/// </remarks>
internal sealed partial class LockShard
{
    private readonly LockTimes _times;
    private readonly LockRules _rules;
    private readonly LockShardSettings _settings;
    private readonly ILockShardHost _host;
    private readonly Guid _owner;
    private readonly TimeSpan _leasesLast;
    private readonly Dictionary<LockKey, LockQueue> _queues = [];
    private readonly Dictionary<Guid, ShardSession> _sessions = [];
    private readonly List<ShardSession> _dirty = [];
    private long _counter;
    private long _tickets;
    private long _keys;
    private bool _stopped;

    /// <summary>
    /// Starts an activation. <paramref name="mine"/> is the record from <see cref="TakeOver"/>, just stored by a write that started at
    /// <c>writeBegan</c>. <c>last</c> is the record that it replaced, or null if the shard was never used.
    /// </summary>
    public LockShard(
        int index,
        LockShardRecord mine,
        LockShardRecord? last,
        LockTimes times,
        LockRules rules,
        LockShardSettings settings,
        ILockShardHost host,
        TimeSpan writeBegan,
        TimeSpan now)
    {
        Index = index;
        Epoch = mine.Epoch;
        _owner = mine.Owner;
        _times = times;
        _rules = rules;
        _settings = settings;
        _host = host;
        _checkedAt = writeBegan;
        _breaks = [.. mine.Breaks];
        _leasesLast = mine.LeasesLast;
        BeginRecovery(last, now);
        Flush(now);
    }

    public int Index { get; }

    /// <summary>The high bits of every token that this activation issues.</summary>
    public long Epoch { get; }

    /// <summary>Distinguishes this activation's record from another's.</summary>
    public Guid Owner => _owner;

    public bool IsStopped => _stopped;

    /// <summary>When the next <see cref="Tick"/> is due, on the silo's clock. Any input can change it.</summary>
    public TimeSpan NextDeadline { get; private set; } = TimeSpan.MaxValue;

    /// <summary>Creates a new activation's record. The caller must write it over <paramref name="last"/> with a compare-and-set.</summary>
    public static LockShardRecord TakeOver(LockShardRecord? last, Guid owner, LockTimes times)
    {
        var epoch = (last?.Epoch ?? 0) + 1;
        if (epoch > LockToken.MaxEpoch)
            throw new InvalidOperationException($"Epoch {epoch} does not fit into a fencing token; the greatest is {LockToken.MaxEpoch}.");
        return new LockShardRecord
        {
            Epoch = epoch,
            Owner = owner,
            LeasesLast = last?.LeasesLast > times.RecoveryWait ? last.LeasesLast : times.RecoveryWait,
            Sessions = last?.Sessions ?? [],
            Leases = last?.Leases ?? [],
            Breaks = last?.Breaks ?? [],
        };
    }

    public void Receive(LockRequest request, TimeSpan now)
    {
        if (_stopped)
            return;
        Handle(request, now);
        Flush(now);
    }

    /// <summary>Handles the deadlines that have passed.</summary>
    public void Tick(TimeSpan now)
    {
        if (_stopped)
            return;
        NextDeadline = TimeSpan.MaxValue;
        TickSessions(now);
        TickLeases(now);
        TickRecovery(now);
        TickStorage(now);
        TickDeadlocks(now);
        Flush(now);
    }

    /// <summary>Stops the activation. It sends and grants nothing afterward.</summary>
    public void Stop()
    {
        _stopped = true;
        NextDeadline = TimeSpan.MaxValue;
    }

    private void Handle(LockRequest request, TimeSpan now)
    {
        if (request.Epoch > Epoch)
        {
            // The client has seen a successor. Check storage instead of replying.
            ObserveEpoch(request.Epoch, now);
            AskForCheck();
            return;
        }

        if (!HasAuthority(now))
        {
            Defer(request);
            return;
        }

        if (request.Key == 0)
            Greet(request, now);
        else
            Continue(request, now);
    }

    private void WakeAt(TimeSpan at)
    {
        if (at < NextDeadline)
            NextDeadline = at;
    }

    private void MarkDirty(ShardSession session)
    {
        if (session.IsDirty)
            return;
        session.IsDirty = true;
        _dirty.Add(session);
    }

    private void Notify(LockClaim claim, LockEvent news)
    {
        if (claim.Session.Lease is { } lease)
        {
            NotifyLease(lease, news.Kind);
            return;
        }

        // Send no events for a handed-over claim until its client reclaims it. The client may instead request the same claim number again
        // on this link, and would mistake the old claim's events for the new one's.
        if (claim.Session.State == SessionState.HandedOver && claim.ConfirmedOn != claim.Session.Link)
            return;
        claim.Session.Events.Add(news);
        MarkDirty(claim.Session);
    }

    /// <summary>Sends the pending output, as one message per client.</summary>
    private void Flush(TimeSpan now)
    {
        foreach (var session in _dirty)
        {
            session.IsDirty = false;
            if (session.Route is null || session.Route == LockShardRecord.UnknownClients.Route)
                continue;

            if (session.State is SessionState.Open or SessionState.Welcome && session.Key != 0)
            {
                session.ResendAt = session.Events.IsEmpty ? TimeSpan.MaxValue : now + _settings.ResendAfter;
                WakeAt(session.ResendAt);
                _host.Send(session.Route, Reply(session, LockReplyKind.Stream) with
                {
                    OpsThrough = session.OpsThrough,
                    AcknowledgedHeartbeat = session.AcknowledgedHeartbeat,
                    FirstEvent = session.Events.First,
                    Events = session.Events.ToArray(),
                });
            }
            else if (session.State is SessionState.Awaited or SessionState.HandedOver)
            {
                session.ResendAt = now + _settings.ResendAfter;
                WakeAt(session.ResendAt);
                _host.Send(session.Route, Reply(session, LockReplyKind.CheckIn));
            }
        }

        _dirty.Clear();
    }

    private LockReply Reply(ShardSession session, LockReplyKind kind) => new()
    {
        Shard = Index,
        Session = session.Id,
        Epoch = Epoch,
        Kind = kind,
        Link = session.Link,
        Key = session.Key,
    };
}
