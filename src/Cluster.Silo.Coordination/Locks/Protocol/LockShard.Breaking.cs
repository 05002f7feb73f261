using Cluster.Locks;
using Cluster.Locks.Protocol;

namespace Cluster.Silo.Locks.Protocol;

/// <summary>Breaks locks. The audit trail is written first, so that no break takes effect unrecorded.</summary>
internal sealed partial class LockShard
{
    private readonly List<LockBreakRecord> _breaks;
    private readonly List<(LockBreakRecord Break, Action<LockBreakRecord> Done)> _pendingBreaks = [];
    private int _breaksInSave;

    /// <summary>
    /// Stores the break, then revokes the lock from its current holders and calls <paramref name="done"/>. Returns null if the lock is not
    /// held. A former holder is notified with the next message. Until then, only its outdated fencing token keeps it from the resource.
    /// </summary>
    public LockBreakRecord? Break(LockKey key, string by, string reason, DateTimeOffset at, Action<LockBreakRecord> done, TimeSpan now)
    {
        if (_stopped || !_queues.TryGetValue(key, out var queue) || queue.Holders.Count == 0)
            return null;

        var broken = new LockBreakRecord(
            key.Name, key.IsSemaphore, queue.Holders.Max(h => h.Token), at, by, reason, [.. queue.Holders.Select(h => h.Session.Label)]);
        _breaks.Add(broken);
        if (_breaks.Count > _settings.BreaksKept)
            _breaks.RemoveAt(0);
        _pendingBreaks.Add((broken, done));
        AskForSave();
        Flush(now);
        return broken;
    }

    private void CompleteBreaks(TimeSpan now)
    {
        // The completed write lacks any breaks that were requested while it ran. They wait for the next write.
        foreach (var (broken, done) in _pendingBreaks.Take(_breaksInSave))
        {
            if (_queues.TryGetValue(new LockKey(broken.Name, broken.IsSemaphore), out var queue))
            {
                foreach (var holder in queue.Holders.Where(h => h.Token <= broken.Through).ToArray())
                {
                    End(holder, LockEventKind.Lost, LockReason.Broken, broken.Reason);
                    _broken++;
                }

                GrantNext(queue, now);
                Forget(queue);
            }

            done(broken);
        }

        _pendingBreaks.RemoveRange(0, _breaksInSave);
    }

    private bool WasBroken(LockKey key, long token) =>
        _breaks.Exists(b => b.Name == key.Name && b.IsSemaphore == key.IsSemaphore && token <= b.Through);
}
