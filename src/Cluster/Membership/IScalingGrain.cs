namespace Cluster.Membership;

/// <summary>Monitors the load of all silos while requests keep arriving. A singleton with key 0.</summary>
[Alias("Cluster.Membership.IScalingGrain")]
internal interface IScalingGrain : IGrainWithIntegerKey
{
    [Idempotent, Alias("AdviseAsync")]
    Task<ScalingAdvice> AdviseAsync(CancellationToken cancellationToken);
}
