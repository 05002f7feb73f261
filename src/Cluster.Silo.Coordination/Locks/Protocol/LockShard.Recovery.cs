using Cluster.Locks;
using Cluster.Locks.Protocol;

namespace Cluster.Silo.Locks.Protocol;

/// <summary>
/// Takes over from another activation. After a graceful handover, the record contains all claims. After a crash, it lists only the clients,
/// and each client reports its claims when it checks in.
/// </summary>
internal sealed partial class LockShard
{
    private int _awaited;
    private TimeSpan _windowEnd;
    private bool _windowClosed;
    private TimeSpan _soleAuthorityAt = TimeSpan.MinValue;

    private void BeginRecovery(LockShardRecord? last, TimeSpan now)
    {
        _windowEnd = now + _settings.ReclaimWindow;
        if (last is null or { Sessions: [], Leases: [] })
            return;

        var handedOver = last.Claims is not null;
        if (!handedOver || last.MayHaveRival)
        {
            _soleAuthorityAt = now + _times.AuthorityWait;
            WakeAt(_soleAuthorityAt);
        }

        var leaseEnd = handedOver ? _times.LeaseEnd(now) : now + _leasesLast;
        var aloneAt = handedOver && !last.MayHaveRival ? now : now + _leasesLast;
        RestoreLeases(last.Leases, aloneAt, now);
        foreach (var recorded in last.Sessions)
        {
            var session = new ShardSession(recorded.Id, handedOver ? SessionState.HandedOver : SessionState.Awaited)
            {
                Route = recorded.Route,
                Label = recorded.Label,
                LeaseEnd = leaseEnd,
                IsRecorded = true,
            };
            _sessions.Add(session.Id, session);
            MarkDirty(session);
        }

        if (handedOver)
            Restore(last.Claims!, now);
        else
            _awaited = _sessions.Count;
        WakeAt(leaseEnd);
        WakeAt(_windowEnd);
    }

    private void Restore(IReadOnlyList<RecordedClaim> claims, TimeSpan now)
    {
        foreach (var recorded in claims.Where(c => _sessions.ContainsKey(c.Session) && (c.Token == 0 || !WasBroken(c.Terms.Key, c.Token))))
        {
            var claim = NewClaim(
                new LockOp
                {
                    Kind = LockOpKind.Reclaim,
                    Claim = recorded.Id,
                    Terms = recorded.Terms,
                    Owner = recorded.Owner,
                    OwnerName = recorded.OwnerName,
                    Transaction = recorded.Transaction,
                    NotifyOnContention = recorded.TellWanted,
                    Tokens = recorded.TokensWanted,
                },
                _sessions[recorded.Session],
                now);
            claim.Ticket = recorded.Ticket;
            claim.Upgraded = recorded.Upgraded;
            if (recorded.Token == 0)
                claim.Queue.Enqueue(claim);
            else
                claim.Queue.Grant(claim, recorded.Token);
            if (recorded.Upgrading)
                claim.Queue.BeginUpgrade(claim);
            if (claim.Waits)
                OnWaitStarted(claim, now);
        }
    }

    private void Reclaim(LockOp op, ShardSession session, TimeSpan now)
    {
        if (session.Claims.TryGetValue(op.Claim, out var known))
        {
            // The claim was handed over, and may have been granted since.
            known.ConfirmedOn = session.Link;
            if (op.Terms!.Mode == LockMode.Upgradeable)
                known.Queue.CancelUpgrade(known); // the client resends the upgrade if it still wants it
            known.IsPositionConfirmed = op.Ticket == known.Ticket;
            if (op.Token == 0 && known.Ticket != 0 && !known.IsPositionConfirmed)
                ConfirmPosition(known, op.Ticket, now); // it lost its position before the handover, and was not notified
            if (op.Token == 0 && known.Holds)
                NotifyGranted(known, 1, upgrade: false);
            known.WasNotifiedOfWaiter = false;
            if (known.Queue.Waiters.Count > 0)
                NotifyContended(known.Queue);
            return;
        }

        if (op.Token != 0)
            ReclaimHeld(op, session, now);
        else
            ReclaimPlace(op, session, now);
    }

    private void ReclaimHeld(LockOp op, ShardSession session, TimeSpan now)
    {
        var key = op.Terms!.Key;
        if (WasBroken(key, op.Token))
        {
            NotifyLost(op, session, LockReason.Broken);
        }
        else if (session.State != SessionState.Awaited)
        {
            NotifyLost(op, session, LockReason.Expired);
        }
        else
        {
            var claim = NewClaim(op, session, now);
            claim.ConfirmedOn = session.Link;
            if (!_rules.Admits(claim.Queue, claim) && !EvictOlderHolders(claim, op.Token))
                return;
            claim.Queue.Grant(claim, op.Token);
            if (claim.Mode == LockMode.Exclusive)
                claim.Queue.IsSettled = true;
            if (claim.Queue.Waiters.Count > 0)
                NotifyContended(claim.Queue);
        }
    }

    /// <summary>
    /// Resolves conflicting reclaims, which occur only if the lock was broken shortly before the crash. The newer token wins.
    /// </summary>
    private bool EvictOlderHolders(LockClaim claim, long token)
    {
        if (claim.Queue.Holders.Any(h => h.Token > token))
        {
            claim.Session.Claims.Remove(claim.Id);
            Notify(claim, new LockEvent { Kind = LockEventKind.Lost, Claim = claim.Id, Reason = LockReason.Broken });
            return false;
        }

        foreach (var holder in claim.Queue.Holders.ToArray())
            End(holder, LockEventKind.Lost, LockReason.Broken, null);
        return true;
    }

    private void ReclaimPlace(LockOp op, ShardSession session, TimeSpan now)
    {
        var claim = NewClaim(op, session, now);
        claim.ConfirmedOn = session.Link;
        claim.Ticket = _windowClosed || !IsExpected(session) ? LockToken.Of(Epoch, ++_tickets) : op.Ticket;
        Enqueue(claim, op.Ticket, now);
        GrantNext(claim.Queue, now);
    }

    /// <summary>Whether the session was a client of an earlier activation, and so may reclaim queue positions.</summary>
    private static bool IsExpected(ShardSession session) => session.State is SessionState.Awaited or SessionState.HandedOver;

    private void NotifyLost(LockOp op, ShardSession session, LockReason reason)
    {
        session.Events.Add(new LockEvent { Kind = LockEventKind.Lost, Claim = op.Claim, Reason = reason });
        MarkDirty(session);
    }

    private void CheckedIn(ShardSession session, TimeSpan now)
    {
        foreach (var claim in session.Claims.Values.ToArray())
        {
            if (claim.ConfirmedOn == session.Link)
                GrantNext(claim.Queue, now);
            else
                EndClaim(claim, now); // released during the handover
        }

        var wasAwaited = session.State == SessionState.Awaited;
        session.State = SessionState.Open;
        session.LeaseEnd = _times.LeaseEnd(now);
        session.ResendAt = TimeSpan.MaxValue;
        WakeAt(session.LeaseEnd);
        if (wasAwaited)
            DecrementAwaited(now);
    }

    private void DecrementAwaited(TimeSpan now)
    {
        if (--_awaited == 0)
            Sweep(now);
    }

    private void TickRecovery(TimeSpan now)
    {
        TickPlaces(now);
        if (_windowClosed)
            return;
        if (now < _windowEnd)
        {
            WakeAt(_windowEnd);
            return;
        }

        Sweep(now);
    }

    private void TickPlaces(TimeSpan now)
    {
        if (_soleAuthorityAt == TimeSpan.MinValue)
            return;
        if (now < _soleAuthorityAt)
        {
            WakeAt(_soleAuthorityAt);
            return;
        }

        _soleAuthorityAt = TimeSpan.MinValue;
        foreach (var claim in _queues.Values.SelectMany(queue => queue.Waiters).Where(claim => !claim.IsPositionConfirmed))
            ConfirmPosition(claim, 0, now);
    }

    private void Sweep(TimeSpan now)
    {
        _windowClosed = true;
        GrantDeferred(now);
    }

    /// <summary>Makes the grants that were deferred during recovery or a lapse of authority.</summary>
    private void GrantDeferred(TimeSpan now)
    {
        foreach (var queue in _queues.Values.ToArray())
        {
            GrantNext(queue, now);
            Forget(queue);
        }
    }
}
