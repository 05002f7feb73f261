namespace Cluster.Membership;

/// <summary>Reads the cluster's membership, and removes silos from it.</summary>
public sealed class ClusterSilos
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan StalledAfter = TimeSpan.FromMinutes(2);

    private readonly IGrainFactory _grains;

    internal ClusterSilos(IGrainFactory grains) => _grains = grains;

    /// <summary>
    /// Lists the silos in the membership table, sorted by name and then by start time. Silos that have died during this cluster's lifetime
    /// are included if <paramref name="includeDead"/> is true. A silo that does not respond within one second is listed with null
    /// statistics.
    /// </summary>
    /// <exception cref="ClusterUnreachableException">No silo could be reached.</exception>
    /// <exception cref="OutcomeUnknownException">No silo responded in time.</exception>
    public Task<IReadOnlyList<SiloInfo>> ListAsync(bool includeDead = false, CancellationToken cancellationToken = default) =>
        _grains.GetGrain<ISiloDirectory>(0).ListAsync(includeDead, cancellationToken);

    /// <summary>
    /// Moves a silo's replicas to the other silos, and returns when it holds none. You can then stop the silo and delete its disk. It takes
    /// no replicas again until it restarts, even if this call fails. A silo can call this with its own name.
    /// </summary>
    /// <param name="silo">The silo's <see cref="SiloInfo.Name"/>.</param>
    /// <param name="cancellationToken">Cancels the wait. The replicas continue to move.</param>
    /// <exception cref="ArgumentException">No silo of that name is running.</exception>
    /// <exception cref="ClusterException">
    /// No other silo stays, the silo does not answer, or no replica has moved for two minutes. The cluster still needs the silo.
    /// </exception>
    public async Task LeaveAsync(string silo, CancellationToken cancellationToken = default)
    {
        AmbientTransaction.ThrowIfInside(nameof(ClusterSilos));
        ArgumentException.ThrowIfNullOrEmpty(silo);
        var (time, fewest) = (TimeProvider.System, int.MaxValue);
        var movedAt = time.GetTimestamp();
        var directory = _grains.GetGrain<ISiloDirectory>(0);
        while (await directory.LeaveAsync(silo, cancellationToken).ConfigureAwait(false) is var held and > 0)
        {
            if (held < fewest)
                (fewest, movedAt) = (held, time.GetTimestamp());
            if (time.GetElapsedTime(movedAt) > StalledAfter)
            {
                throw new ClusterException(
                    $"{held} register shards still need {silo}, and none has moved for {StalledAfter.TotalMinutes} minutes. "
                        + "Keep it running, and see 'cluster status'.");
            }

            await Task.Delay(PollInterval, time, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Recommends a number of silos for the current load. The cluster starts monitoring its load at the first call and continues for as
    /// long as calls keep coming. Call this about every 15 seconds, as an autoscaler does.
    /// </summary>
    /// <exception cref="ClusterUnreachableException">No silo could be reached.</exception>
    /// <exception cref="OutcomeUnknownException">No silo responded in time.</exception>
    internal Task<ScalingAdvice> AdviseScalingAsync(CancellationToken cancellationToken = default) =>
        _grains.GetGrain<IScalingGrain>(0).AdviseAsync(cancellationToken);
}
