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
    ConvergentReplicas replicas,
    IServiceProvider services) : GrainService(id, silo, loggers), IBackupHost
{
    private static IEnumerable<int> Shards => Enumerable.Range(0, RegisterShards.Durable);

    public Task<BackupHostStatus> DescribeAsync() => Task.Run(frozen.DescribeAsync);

    public Task<bool> HasDataAsync() => Task.Run(() => Shards.Any(shard =>
        storage.Replicas.Freeze(shard).Any(register => BackupContent.IsData(register.Key, ShardContent.Newest(register.Value).Value))
        || replicas.Shard(shard).Capture().Count > 0));

    public Task<long[]> ReadLockEpochsAsync() => Task.Run(() => LockEpochs.ReadRegisters(storage.Replicas));

    public Task<string?> AwaitsAsync(int[] convergent) => Task.Run(async () =>
    {
        // Bypass the health check service, which would log every result.
        var check = ActivatorUtilities.CreateInstance<RegisterHealthCheck>(services);
        var health = await check.CheckHealthAsync(new HealthCheckContext { Registration = new("registers", check, null, null) });
        if (health.Status != HealthStatus.Healthy)
            return health.Description;

        // Convergent states reach a new replica over many comparison rounds, not by transfer. None is ever removed, so count them.
        var behind = Shards.Count(shard => replicas.Members(shard).Contains(local.Name) && CountConvergent(shard) < convergent[shard]);
        return behind == 0 ? null : $"{local.Name} is fetching the counters, sets and maps of {behind} shards.";
    });

    public Task<BackupHostStatus> FreezeAsync(Guid cut) => Task.Run(() => frozen.FreezeAsync(cut));

    public Task<bool> KeepAsync(Guid cut, TimeSpan hold) => Task.FromResult(frozen.Keep(cut, hold));

    public Task<byte[]> ReadAsync(Guid cut, int shard, bool isHolder, int offset) =>
        Task.Run(() => frozen.Read(cut, shard, isHolder, offset));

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

    private int CountConvergent(int shard)
    {
        var durable = storage.Replicas.Shard(shard);
        lock (durable.Gate)
            return durable.Replica.Weak.Registers.Count(held => BackupContent.IsSpreadByComparison(held.Value));
    }
}
