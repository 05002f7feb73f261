using Orleans.Services;

namespace Cluster.Silo.Membership;

/// <summary>A per-silo service that reports the silo's statistics and receives warnings about its peers.</summary>
[Alias("Cluster.Silo.Membership.ISiloFigures")]
internal interface ISiloFigures : IGrainService
{
    [Alias("MeasureAsync")]
    Task<SiloMeasurement> MeasureAsync();

    /// <inheritdoc cref="PeerWatch.Suspect"/>
    [Alias("Suspect")]
    Task SuspectAsync(SiloAddress suspect);

    /// <inheritdoc cref="IHandOver.LeaveAsync"/>
    [Alias("Leave")]
    Task<int> LeaveAsync();
}
