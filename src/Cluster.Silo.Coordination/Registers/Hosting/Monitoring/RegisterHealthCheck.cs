using Cluster.Silo.Registers.Configuration;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;

namespace Cluster.Silo.Registers.Hosting;

/// <summary>
/// Reports healthy when registers are fully replicated and this silo's replicas have caught up, so that another silo may stop. Until then
/// it reports degraded, because the silo serves requests and may be waiting for a silo that starts after it. It reports unhealthy when the
/// silo cannot serve registers until an operator intervenes.
/// </summary>
internal sealed class RegisterHealthCheck(
    RegisterConfigurations configurations,
    ReplicaStorage storage,
    ReplicaHosts hosts,
    MissedWrites missed,
    IOptions<ClusterRegistersOptions> options,
    ILocalSiloDetails local) : IHealthCheck
{
    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        if (configurations.Problem is { } problem)
        {
            return problem.IsLasting
                ? new HealthCheckResult(context.Registration.FailureStatus, problem.Reason)
                : HealthCheckResult.Degraded(problem.Reason);
        }
        if (configurations.Latest is not { } map)
            return HealthCheckResult.Degraded("This silo does not know yet which registers it holds.");
        if (!storage.IsOpen)
            return HealthCheckResult.Degraded("The log of registers is not open.");
        if (storage.Replicas.IsFull || storage.Map.Latest?.Revision < map.Revision)
            return HealthCheckResult.Degraded($"The disk of {storage.Folder} is full. Its replicas resume writing when there is space.");

        var wanted = Math.Min(options.Value.Replicas, hosts.Names.Count);
        var thin = map.Shards.Count(configuration => configuration.Members.Count < wanted);
        if (thin > 0)
            return HealthCheckResult.Degraded($"{thin} register shards have fewer than {wanted} replicas until silos have caught up.");

        var (held, behind) = (0, 0);
        for (var shard = 0; shard < map.Shards.Count; shard++)
        {
            var configuration = map.Shards[shard];
            if (configuration.Members.FirstOrDefault(member => member.Name == local.Name) is not { } self)
                continue;
            held++;

            // A sweep starts only when all members have caught up, and is abandoned if one of them leaves.
            if (configuration is { IsActive: false, SweepBefore: not null })
                continue;
            if (!configuration.IsActive
                || self.Incarnation != storage.Replicas.IncarnationOf(shard)
                || (await storage.Replicas.GetEpochsAsync(shard)).Complete != configuration.Epoch)
            {
                behind++;
            }
        }

        if (behind == 0 && missed.IsCatchingUp)
            return HealthCheckResult.Degraded($"{local.Name} is fetching writes that it missed.");
        return behind == 0
            ? HealthCheckResult.Healthy($"{local.Name} holds {held} register shards, all up to date.")
            : HealthCheckResult.Degraded($"{local.Name} is catching up with {behind} of the {held} register shards that it holds.");
    }
}
