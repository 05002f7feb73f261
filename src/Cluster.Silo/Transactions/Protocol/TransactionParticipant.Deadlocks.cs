namespace Cluster.Silo.Transactions.Protocol;

/// <summary>
/// Supports the detection of deadlocks that involve distributed locks, by reporting long waits and listing holders and waiters. Wound-wait
/// prevents deadlocks among items alone.
/// </summary>
internal sealed partial class TransactionParticipant
{
    private TimeSpan _suspectAt = TimeSpan.MaxValue;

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
    private void OnWaitStarted() => SuspectAt(_now + _settings.SuspectAfter);

    private void TickDeadlocks()
    {
        if (_now < _suspectAt)
            return;
        _suspectAt = TimeSpan.MaxValue;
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
                Emit(new SuspectEffect());
                SuspectAt(_now + _settings.SuspectInterval); // the deadlock detector may have crashed
            }
        }
    }

    private void SuspectAt(TimeSpan at)
    {
        if (at < _suspectAt)
            _suspectAt = at;
    }
}
