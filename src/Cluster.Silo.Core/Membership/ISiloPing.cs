using Orleans.Runtime;

namespace Cluster.Silo.Membership;

/// <summary>Checks that another silo responds.</summary>
internal interface ISiloPing
{
    /// <summary>Makes a call that has no effect.</summary>
    Task PingAsync(SiloAddress silo);
}
