using Cluster.Transactions.Protocol;

namespace Cluster.Silo.Transactions.Protocol;

/// <summary>
/// Supports the detection of deadlocks that involve distributed locks or protected sessions, by reporting long waits and listing holders
/// and waiters. Wound-wait prevents all others.
/// </summary>
internal sealed partial class TransactionParticipant
{
    private TimeSpan _suspectAt = TimeSpan.MaxValue;
    private TimeSpan _graceEndsAt = TimeSpan.MaxValue;

    /// <summary>
    /// Lists the waits of at least the given duration, with the holders. Prepared transactions never wait for a lock and are omitted.
    /// </summary>
    public ParticipantWaits Waits(TimeSpan least, TimeSpan now)
    {
        var items = IsStopped ? [] : _locks.Contended()
            .Select(found => new ContendedItem(
                found.Item,
                [
                    .. found.Holders.Select(holder => Contender(holder.Owner, holder.Exclusive, null, TimeSpan.Zero, now))
                        .OfType<ItemContender>(),
                ],
                [
                    .. found.Waiters.Select(waiter => Contender(waiter.Owner, waiter.Exclusive, found.Item, least, now))
                        .OfType<ItemContender>(),
                ]))
            .Where(found => found.Waiters.Length > 0);
        return new ParticipantWaits(_name, [.. items]);
    }

    private ItemContender? Contender(LockOwner owner, bool exclusive, string? waitsFor, TimeSpan least, TimeSpan now)
    {
        if (!_sessions.TryGetValue(owner.Transaction, out var session) || session.Owner != owner || session.Origin is not { } origin)
            return null;
        if (waitsFor is null)
            return new ItemContender(origin, session.Id, 0, exclusive, TimeSpan.Zero);
        var (request, _, since) = session.Waiting.Find(waiting => waiting.Request.Item == waitsFor);
        return request is not null && now - since >= least
            ? new ItemContender(origin, session.Id, request.Number, exclusive, now - since)
            : null;
    }

    /// <summary>Delays notifying the deadlock detector, because most waits end quickly.</summary>
    private void OnWaitStarted()
    {
        SuspectAt(_now + _settings.SuspectAfter);
        if (_graceEndsAt == TimeSpan.MaxValue && _sessions.Values.Any(session => session.Owner.HasGrace))
            _graceEndsAt = _now + _settings.Grace;
    }

    /// <summary>Lets older waiters wound the holders whose grace is over. Runs for as long as any session waits.</summary>
    private void TickGraces()
    {
        if (_now < _graceEndsAt)
            return;
        var sessions = _sessions.Values.ToList();
        sessions.ForEach(session => session.Owner.HasGrace &= !(session.LockedAt + _settings.Grace <= _now));
        var isNeeded = sessions.Exists(session => session.Waiting.Count > 0) && sessions.Exists(session => session.Owner.HasGrace);
        _graceEndsAt = isNeeded ? _now + (_settings.Grace / 2) : TimeSpan.MaxValue;
        _locks.Review();
    }

    private void TickDeadlocks()
    {
        if (_now < _suspectAt)
            return;
        _suspectAt = TimeSpan.MaxValue;
        EndOverdueHolders();
        var isReported = false;
        foreach (var since in _sessions.Values.SelectMany(session => session.Waiting).Select(waiting => waiting.Since))
        {
            if (since + _settings.SuspectAfter > _now)
            {
                // Coalesce waits that become due at about the same time into one notification.
                var at = _now + (_settings.SuspectAfter / 4);
                SuspectAt(since + _settings.SuspectAfter > at ? since + _settings.SuspectAfter : at);
            }
            else if (!isReported)
            {
                isReported = true;
                Emit(new SuspectEffect(IsProtected: _sessions.Values.Any(session => session.Owner.IsProtected)));
                SuspectAt(_now + _settings.SuspectInterval); // the deadlock detector may have crashed
            }
        }
    }

    /// <summary>Ends the protected sessions that others wait for and whose time is up.</summary>
    private void EndOverdueHolders()
    {
        foreach (var (owner, _) in _locks.Contended().SelectMany(found => found.Holders).ToArray())
        {
            if (!_sessions.TryGetValue(owner.Transaction, out var session) || session.LockedAt + session.Origin?.LockTimeout is not { } end)
                continue;
            if (end <= _now)
                End(session, AbortCause.Wounded);
            else
                SuspectAt(end);
        }

        FollowLocks();
    }

    private void SuspectAt(TimeSpan at)
    {
        if (at < _suspectAt)
            _suspectAt = at;
    }
}
