namespace Cluster.Membership;

/// <summary>Reads the cluster's membership.</summary>
public sealed class ClusterSilos
{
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
    /// Recommends a number of silos for the current load. The cluster starts monitoring its load at the first call and continues for as
    /// long as calls keep coming. Call this about every 15 seconds, as an autoscaler does.
    /// </summary>
    /// <exception cref="ClusterUnreachableException">No silo could be reached.</exception>
    /// <exception cref="OutcomeUnknownException">No silo responded in time.</exception>
    public Task<ScalingAdvice> AdviseScalingAsync(CancellationToken cancellationToken = default) =>
        _grains.GetGrain<IScalingGrain>(0).AdviseAsync(cancellationToken);
}
