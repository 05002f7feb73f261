using Cluster.Silo.Membership;
using Cluster.Silo.Registers.Messages;
using Orleans.Runtime;
using Orleans.Runtime.Services;

namespace Cluster.Silo.Registers.Hosting;

/// <summary>Pings a silo with an empty batch of operations.</summary>
internal sealed class ReplicaPing(IServiceProvider services) : GrainServiceClient<IReplicaHost>(services), ISiloPing
{
    public Task PingAsync(SiloAddress silo) => GetGrainService(silo).ExecuteAsync([]);
}
