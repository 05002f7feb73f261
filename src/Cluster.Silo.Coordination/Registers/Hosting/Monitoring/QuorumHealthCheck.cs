using Cluster.Silo.Membership;
using Cluster.Silo.Registers.Configuration;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Cluster.Silo.Registers.Hosting;

/// <summary>
/// Reports healthy when all active silos respond and a quorum of each shard votes. It never reports worse than degraded: a restart cannot
/// restore a quorum, and the silo still serves operations that need none. An evicted silo alone does not degrade it. Otherwise no silo
/// would pass its startup probe while another one is down.
/// </summary>
internal sealed class QuorumHealthCheck(
    PeerWatch peers, IQuorumStatus votes, RegisterConfigurations configurations, ILocalSiloDetails local) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var active = peers.View.Peers.Where(peer => peer.IsActive).ToList();
        HashSet<string> answering = [local.Name, .. active.Where(peer => peer.Ping == PingResult.Answers).Select(peer => peer.Name)];
        var shards = configurations.Latest?.Shards ?? [];
        var lost = shards.Where(shard => shard.Members.Count(member => answering.Contains(member.Name)) < shard.Quorum).ToList();
        var missing = string.Join(", ", lost.SelectMany(shard => shard.Members).Select(member => member.Name)
            .Concat(active.Select(peer => peer.Name))
            .Except(answering)
            .Order(StringComparer.Ordinal)
            .Select(name => $"{name} {Describe(active.Find(peer => peer.Name == name))}"));
        var away = string.Join(", ", configurations.Latest?.NeededNames.Except(answering) ?? []);
        return Task.FromResult(
            lost.Count > 0 ? HealthCheckResult.Degraded($"No quorum for {lost.Count} of {shards.Count} register shards: {missing}.")
            : votes.Problem is { } problem ? HealthCheckResult.Degraded(problem)
            : missing.Length > 0 ? HealthCheckResult.Degraded($"Registers have a quorum, but {missing}.")
            : away.Length > 0 ? HealthCheckResult.Healthy($"All active silos answer. The replicas on {away} are down: stop no other silo.")
            : HealthCheckResult.Healthy("All active silos answer."));
    }

    private static string Describe(Peer? peer) => peer?.Ping switch
    {
        null => "is not active",
        PingResult.Unreachable => $"cannot be reached at {peer.Address.Endpoint}",
        PingResult.Refuses => $"refuses connections at {peer.Address.Endpoint}",
        _ => "does not answer",
    };
}
