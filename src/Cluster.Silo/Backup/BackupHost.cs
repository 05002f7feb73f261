using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Orleans.Concurrency;

namespace Cluster.Silo.Backup;

[Reentrant]
internal sealed class BackupHost(
    GrainId id,
    Orleans.Runtime.Silo silo,
    ILoggerFactory loggers,
    ILocalSiloDetails local,
    FrozenReplicas frozen,
    RestoreAgent agent,
    ReplicaStorage storage,
    ConvergentReplicas convergent,
    IServiceProvider services) : GrainService(id, silo, loggers), IBackupHost
{
    private static IEnumerable<int> Shards => Enumerable.Range(0, RegisterShards.Durable);

    public Task<BackupHostStatus> DescribeAsync() => Task.Run(frozen.DescribeAsync);

    public Task<bool> HasDataAsync() => Task.Run(() => Shards.Any(shard =>
        storage.Replicas.Freeze(shard).Any(register => BackupContent.IsData(register.Key, ShardContent.Newest(register.Value).Value))
        || convergent.Shard(shard).Capture().Count > 0));

    public Task<string?> AwaitsAsync() => Task.Run(async () =>
    {
        // Not through the service of health checks, which would log each answer.
        var check = ActivatorUtilities.CreateInstance<RegisterHealthCheck>(services);
        var health = await check.CheckHealthAsync(new HealthCheckContext { Registration = new("registers", check, null, null) });
        if (health.Status != HealthStatus.Healthy)
            return health.Description;

        // Counters, sets and weaker writes reach a new replica by comparison.
        var held = Shards.Where(shard => convergent.Members(shard).Contains(local.Name));
        var behind = held.Count(shard => convergent.Shard(shard).Read(ConvergentShard.ValueKey(shard, "")).Staleness is null);
        return behind == 0 ? null : $"{local.Name} has yet to compare {behind} shards with their other replicas.";
    });

    public Task<BackupHostStatus> FreezeAsync(Guid cut) => Task.Run(() => frozen.FreezeAsync(cut));

    public Task<bool> KeepAsync(Guid cut, TimeSpan hold) => Task.FromResult(frozen.Keep(cut, hold));

    public Task<byte[]> ReadAsync(Guid cut, int shard, int offset) => Task.Run(() => frozen.Read(cut, shard, offset));

    public Task DropAsync(Guid cut)
    {
        frozen.Drop(cut);
        return Task.CompletedTask;
    }

    public Task WakeAsync()
    {
        agent.Wake();
        return Task.CompletedTask;
    }
}
