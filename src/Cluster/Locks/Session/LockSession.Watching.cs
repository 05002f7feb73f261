using Cluster.Locks.Protocol;

namespace Cluster.Locks.Session;

/// <summary>Watches lock holders.</summary>
internal sealed partial class LockSession
{
    private readonly Dictionary<LockKey, TaskCompletionSource> _changes = [];

    /// <summary>Gets a lock's exclusive holder, and subscribes to changes for a few seconds.</summary>
    public Task<HolderNews> WatchHolderAsync(LockKey key) =>
        Grains.GetGrain<ILockShardGrain>(LockShards.Of(key.Name)).WatchHolderAsync(key, _route.Value);

    /// <summary>
    /// Completes when the shard next reports a change of holder. Call it before querying the holder, so that no change is missed.
    /// </summary>
    public Task HolderChanges(LockKey key)
    {
        lock (_changes)
        {
            if (!_changes.TryGetValue(key, out var change))
                _changes.Add(key, change = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
            return change.Task;
        }
    }

    public Task HolderChangedAsync(LockKey key)
    {
        lock (_changes)
        {
            if (_changes.Remove(key, out var change))
                change.SetResult();
        }

        return Task.CompletedTask;
    }
}
