using Cluster.Transactions.Calling;

namespace Cluster.Transactions.Running;

/// <summary>
/// Abandons a client's transactional calls that may have gone to a dead silo. Orleans does not notify clients of silo deaths, so these
/// calls would wait until their deadline. When a silo reports a death, all earlier unanswered calls are abandoned, whatever their target,
/// and their transactions are retried. This is safe because an attempt that aborts before it prepares has no effect. Not thread-safe.
/// </summary>
internal sealed class LostCalls(ParticipantMessenger messenger)
{
    /// <summary>How long a call is pending before the client polls for dead silos.</summary>
    private static readonly TimeSpan GracePeriod = TimeSpan.FromMilliseconds(300);

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Silos learn of a death at different times, and may keep routing calls to the dead silo for this long.</summary>
    private static readonly TimeSpan Spread = TimeSpan.FromSeconds(1);

    private long _diedAt = long.MinValue;
    private TimeSpan _askAt;

    /// <summary>Must be called frequently while transactions are running.</summary>
    public void Check(IEnumerable<TransactionScope> scopes, TimeSpan now, Func<TimeSpan> clock)
    {
        var died = new TimeSpan(Interlocked.Read(ref _diedAt));
        var isWaiting = false;
        foreach (var scope in scopes)
            isWaiting |= scope.GiveUpCalls(now - GracePeriod, died == TimeSpan.MinValue ? died : died + Spread);
        if (!isWaiting || now < _askAt)
            return;
        _askAt = now + PollInterval;
        messenger.PollSiloDeaths(since => RecordDeath(clock() - since));
    }

    private void RecordDeath(TimeSpan at)
    {
        for (var known = Interlocked.Read(ref _diedAt); at.Ticks > known;)
        {
            var seen = Interlocked.CompareExchange(ref _diedAt, at.Ticks, known);
            if (seen == known)
                return;
            known = seen;
        }
    }
}
