using Cluster.Silo.Registers.Protocol;

namespace Cluster.Silo.Registers.Configuration;

/// <summary>Decides when the master starts, activates or abandons the sweep of a shard.</summary>
/// <param name="removeAfter">See <see cref="ClusterRegistersOptions.RemoveAfter"/>.</param>
/// <param name="time">The clock.</param>
internal sealed class SweepPlanner(TimeSpan removeAfter, TimeProvider time)
{
    /// <summary>Limits concurrent sweeps, because a sweep blocks its shard.</summary>
    private const int MaxConcurrentShards = 4;

    private static readonly TimeSpan SweepTimeout = TimeSpan.FromSeconds(5);

    /// <summary>The cause of a failed sweep would probably block the next shard, too.</summary>
    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromMinutes(1);

    private readonly Dictionary<int, (long Epoch, long Since)> _running = [];
    private long? _failedAt;

    /// <summary>Adds the changes that sweeps need, and removes the activation of a sweep that not all members have joined.</summary>
    /// <param name="changes">The master's planned changes, by shard.</param>
    /// <param name="map">The map before these changes.</param>
    /// <param name="planner">Holds the status of the silos that responded.</param>
    /// <param name="silos">How many silos were asked.</param>
    public void Amend(Dictionary<int, ReplicaConfiguration> changes, RegisterMap map, RegisterPlanner planner, int silos)
    {
        var isCalm = changes.Keys.All(shard => map.Shards[shard].SweepBefore is not null)
            && map.Shards.All(configuration => configuration.IsActive || configuration.SweepBefore is not null);
        for (var shard = 0; shard < map.Shards.Count; shard++)
        {
            var configuration = map.Shards[shard];
            if (configuration.SweepBefore is not null && !(changes.GetValueOrDefault(shard)?.Epoch > configuration.Epoch))
                Continue(changes, shard, configuration, planner);
        }

        // A silo with a full disk cannot take part.
        var areAllAble = planner.Present.Count == silos && planner.Present.All(silo => silo.ShardsToSweep is not null && !silo.IsLeaving);
        if (isCalm && areAllAble && !HasFailedRecently)
            Begin(changes, map, planner);
    }

    private bool HasFailedRecently => _failedAt is { } at && time.GetElapsedTime(at) < PauseAfterFailure;

    private static bool HaveAllCaughtUp(int shard, ReplicaConfiguration configuration, RegisterPlanner planner) =>
        configuration.Members.All(member => planner.HasCaughtUp(member, shard, configuration.Epoch));

    private void Begin(Dictionary<int, ReplicaConfiguration> changes, RegisterMap map, RegisterPlanner planner)
    {
        var before = Garbage.TimeOf(time.GetUtcNow() - removeAfter);
        var room = MaxConcurrentShards - map.Shards.Where((known, shard) => !changes.GetValueOrDefault(shard, known).IsActive).Count();
        var due = planner.Present
            .SelectMany(silo => silo.ShardsToSweep!.Where(shard => map.Shards[shard].Members.Contains(silo.Member(shard))))
            .Distinct()
            .Where(shard => !changes.ContainsKey(shard) && map.Shards[shard].IsActive && HaveAllCaughtUp(shard, map.Shards[shard], planner))

            // A replica that has not yet applied the last sweep still reports its garbage.
            .Where(shard => !(map.Shards[shard].SweepBefore > before - TimeSpan.MicrosecondsPerSecond))
            .OrderBy(shard => map.Shards[shard].Origin);
        foreach (var shard in due.Take(room).ToList())
            changes[shard] = map.Shards[shard].Sweeping(before);
    }

    private void Continue(Dictionary<int, ReplicaConfiguration> changes, int shard, ReplicaConfiguration sweep, RegisterPlanner planner)
    {
        var behind = sweep.Members.Count(member => planner.IsBehind(member, shard, sweep.Epoch));
        if (sweep.IsActive)
        {
            // A finished sweep cannot be joined, so a member that lost it needs a new epoch.
            if (behind > 0 && planner.HasQuorum(shard, sweep.Members))
                changes[shard] = sweep.Next(sweep.Members);
            return;
        }

        if (_running.GetValueOrDefault(shard).Epoch != sweep.Epoch)
            _running[shard] = (sweep.Epoch, time.GetTimestamp());
        var caughtUp = sweep.Members.Count(member => planner.HasCaughtUp(member, shard, sweep.Epoch));
        if (caughtUp == sweep.Members.Count)
            changes[shard] = sweep.Activate();
        else if (caughtUp + behind < sweep.Members.Count || time.GetElapsedTime(_running[shard].Since) > SweepTimeout)
            (changes[shard], _failedAt) = (sweep.Next(sweep.Members), time.GetTimestamp());
        else
            changes.Remove(shard);
    }
}
