using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Hosting;
using Cluster.Silo.Registers.Messages;
using Cluster.Silo.Registers.Protocol;
using Cluster.Silo.Registers.Watching;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace Cluster.Tests.Registers;

public sealed class MissedWritesTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public void Replica_WhoseWeakerReadersAloneHaveAStrongWrite_IsBehind()
    {
        var (first, second) = (new Carstamp(0, 0, 1).ToVersion(), new Carstamp(0, 0, 2).ToVersion());
        var whole = new ReplicaView(second, second, true, 1, 7, TimeSpan.FromSeconds(5), null);
        var replicas = ReplicaComparison.Compare([("silo-1", whole, true), ("silo-2", whole with { StrongVersion = first }, true)]);

        Assert.Equal([false, true], replicas.Select(replica => replica.IsBehind));
    }

    [LongestFact]
    public async Task Silo_CutOffForSomeWrites_IsNotSettledUntilItHasFetchedThem()
    {
        await using var cluster = new RegisterCluster();
        await cluster.InitializeAsync();
        await Eventually.TrueAsync(async () => (await HealthAsync(cluster.Silos[2])).Status == HealthStatus.Healthy, "silo-3 is settled");
        var writes = Enumerable.Range(0, 200).Select(number => new RegisterOp
        {
            Id = default,
            Name = $"missed/{number}",
            Kind = RegisterOpKind.Write,
            Value = [1],
            Timeout = TimeSpan.FromMinutes(1),
        }).ToList();
        Cut(cluster, ["silo-3"], ["silo-1", "silo-2"]);
        var dispatcher = cluster.Silos[0].Services.GetRequiredService<RegisterDispatcher>();
        var written = await Task.WhenAll(writes.Select(dispatcher.ExecuteHereAsync));
        Assert.All(written, reply => Assert.Equal(RegisterReplyKind.Done, reply.Kind));

        // Most writes queue behind the first message, which times out after a second. Healing earlier would deliver them.
        await Task.Delay(TimeSpan.FromSeconds(4), Token);
        Cut(cluster, [], []);

        await Eventually.GivesAsync(() => HealthAsync(cluster.Silos[2]), health => health.Description!.Contains("missed"));
        await Eventually.GivesAsync(() => HealthAsync(cluster.Silos[2]), health => health.Status == HealthStatus.Healthy);
        var replicas = cluster.Silos[2].Services.GetRequiredService<ReplicaStorage>().Replicas;
        await Eventually.TrueAsync(
            () => writes.All(write => replicas.Peek(write.Shard, write.Name).Current.Version != Carstamp.Zero),
            "the replicas of silo-3 have all writes");
    }

    private static void Cut(RegisterCluster cluster, string[] fromMajority, string[] fromThird)
    {
        for (var silo = 0; silo < 3; silo++)
        {
            var cuts = cluster.Silos[silo].Services.GetRequiredService<DrillCuts>();
            Assert.True(cuts.TryCut(silo == 2 ? fromThird : fromMajority, TimeSpan.FromMinutes(5)));
        }
    }

    private static async Task<HealthReportEntry> HealthAsync(IHost silo) => (await silo.Services.GetRequiredService<HealthCheckService>()
        .CheckHealthAsync(check => check.Name == "registers", Token)).Entries["registers"];
}
