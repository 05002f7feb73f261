using Orleans.Services;

namespace Cluster.Silo.Membership;

/// <summary>One on each silo: measures it, and takes warnings about its peers.</summary>
[Alias("Cluster.Silo.Membership.ISiloFigures")]
internal interface ISiloFigures : IGrainService
{
    [Alias("MeasureAsync")]
    Task<SiloMeasurement> MeasureAsync();

    /// <inheritdoc cref="PeerWatch.Suspect"/>
    [Alias("Suspect")]
    Task SuspectAsync(SiloAddress suspect);
}
