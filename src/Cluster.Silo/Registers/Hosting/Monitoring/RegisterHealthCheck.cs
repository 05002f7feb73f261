using Cluster.Silo.Registers.Configuration;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;

namespace Cluster.Silo.Registers.Hosting;

/// <summary>
/// Healthy means that registers have as many replicas as there can be, and this silo's have caught up, so that another silo may go. Until
/// then it is degraded, not unhealthy: it serves, and what it waits for may be a silo that is to start after it. It is unhealthy when it
/// serves no registers until somebody does something about it.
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
            return problem.IsLasting
                ? new HealthCheckResult(context.Registration.FailureStatus, problem.Reason)
                : HealthCheckResult.Degraded(problem.Reason);
        if (configurations.Latest is not { } map)
            return HealthCheckResult.Degraded("This silo does not know yet which registers it holds.");
        if (!storage.IsOpen)
            return HealthCheckResult.Degraded("The log of registers is not open.");
        if (storage.Replicas.IsFull || storage.Map.Latest?.Revision < map.Revision)
            return HealthCheckResult.Degraded($"The disk of {storage.Folder} is full. Its replicas take writes again when there is room.");

        var wanted = Math.Min(options.Value.Replicas, hosts.Names.Count);
        var thin = map.Shards.Count(configuration => configuration.Members.Count < wanted);
        if (thin > 0)
            return HealthCheckResult.Degraded($"{thin} shards of registers have fewer than {wanted} replicas until silos have caught up.");

        var (held, behind) = (0, 0);
        for (var shard = 0; shard < map.Shards.Count; shard++)
        {
            var configuration = map.Shards[shard];
            if (configuration.Members.FirstOrDefault(member => member.Name == local.Name) is not { } self)
                continue;
            held++;

            // Its members had all caught up, and it is given up if one of them goes.
            if (configuration is { IsActive: false, SweepBefore: not null })
                continue;
            if (!configuration.IsActive
                || self.Incarnation != storage.Replicas.IncarnationOf(shard)
                || (await storage.Replicas.StandAsync(shard)).Complete != configuration.Epoch)
            {
                behind++;
            }
        }

        if (behind == 0 && missed.IsCatchingUp)
            return HealthCheckResult.Degraded($"{local.Name} is fetching writes that it missed.");
        return behind == 0
            ? HealthCheckResult.Healthy($"{local.Name} holds {held} shards of registers, all up to date.")
            : HealthCheckResult.Degraded($"{local.Name} is catching up with {behind} of the {held} shards of registers that it holds.");
    }
}
