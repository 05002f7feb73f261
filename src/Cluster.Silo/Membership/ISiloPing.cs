using Orleans.Runtime;

namespace Cluster.Silo.Membership;

/// <summary>Asks another silo for a sign of life.</summary>
internal interface ISiloPing
{
    /// <summary>Makes a call that has no effect and that silos of all releases answer.</summary>
    Task PingAsync(SiloAddress silo);
}
