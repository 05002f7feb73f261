using Cluster.Locks.Protocol;
using Orleans.Runtime;

namespace Cluster.Silo.Locks;

/// <summary>Notifies watching clients when a lock's holder changes. Clients renew their watches every few seconds.</summary>
internal sealed partial class HostedShard
{
    private static readonly TimeSpan WatchDuration = TimeSpan.FromSeconds(5);

    private readonly Dictionary<LockKey, Watch> _watches = [];

    /// <summary>Starts or renews a watch, and returns the lock's exclusive holder.</summary>
    public HolderNews WatchHolder(LockKey key, string watcher)
    {
        lock (_gate)
        {
            if (!_watches.TryGetValue(key, out var watch))
                _watches.Add(key, watch = new Watch(HolderOf(key)));
            watch.Watchers[watcher] = _host.Now + WatchDuration;
            return watch.LastNotified = HolderOf(key);
        }
    }

    /// <summary>Notifies watchers of changes. Runs after every step of the shard, and is free without watchers.</summary>
    private void NotifyWatchers()
    {
        if (_watches.Count == 0 || _shard!.IsStopped)
            return;
        foreach (var (key, watch) in _watches)
        {
            var news = HolderOf(key);
            if (news == watch.LastNotified)
                continue;
            watch.LastNotified = news;
            foreach (var (watcher, until) in watch.Watchers)
            {
                if (until > _host.Now)
                    _host.Grains.GetGrain<ILockClient>(GrainId.Parse(watcher, null)).HolderChangedAsync(key).Ignore();
                else
                    watch.Watchers.Remove(watcher);
            }

            if (watch.Watchers.Count == 0)
                _watches.Remove(key);
        }
    }

    private HolderNews HolderOf(LockKey key)
    {
        var isKnown = _shard!.TryGetHolder(key, out var holder);
        return new HolderNews(isKnown, holder?.Token ?? 0, holder?.Session.Label, holder?.OwnerName);
    }

    private sealed class Watch(HolderNews notified)
    {
        /// <summary>The holder as of the last response or change notification.</summary>
        public HolderNews LastNotified { get; set; } = notified;

        /// <summary>The expiry time of each watch, by client route.</summary>
        public Dictionary<string, TimeSpan> Watchers { get; } = [];
    }
}
