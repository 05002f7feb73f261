using Cluster.Registers;
using Cluster.Silo.Registers.Configuration;
using Cluster.Silo.Registers.Messages;
using Cluster.Silo.Registers.Placement;
using Cluster.Tests.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Cluster.Tests.Registers;

/// <summary>Six silos, of which one describes itself as 0.3.0 does until the test upgrades it.</summary>
public sealed class PlacementUpgradeTests
{
    private static readonly ReplicaCandidate[] Silos = [.. Enumerable.Range(1, 6).Select(number => new ReplicaCandidate($"silo-{number}"))];
    private static readonly Dictionary<string, string?> Settings =
        new() { ["Cluster:Registers:Timeout"] = "00:01:00", ["Cluster:Registers:HandOverTimeout"] = "00:00:00" };

    private volatile bool _isUpgraded;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [LongFact]
    public async Task ShardsPlacedByRank_AfterTheLastUpgrade_MoveToCopysets_WithAllData()
    {
        await using var cluster = new EmbeddedCluster();
        var first = await cluster.StartSiloAsync(Silos[0].Name, silo => silo.AddIncomingGrainCallFilter(DescribeAsOldAsync), Settings);
        IHost[] hosts = [first, .. await Task.WhenAll(Silos[1..].Select(silo => cluster.StartSiloAsync(silo.Name, settings: Settings)))];
        var registers = (await cluster.StartClientAsync(settings: Settings)).Registers;
        await PlacedAsync(hosts, shard => ReplicaPlacement.Choose($"register shard {shard}", Silos, 3).Select(silo => silo.Name));

        var values = Enumerable.Range(1, 300).ToDictionary(number => $"moved/{number}");
        await registers.WriteManyAsync(values, cancellationToken: Token);
        await registers.WriteManyAsync(values, durability: RegisterDurability.Replicated, cancellationToken: Token);
        await Task.WhenAll(values.Select(async pair =>
        {
            await registers.Counter(pair.Key).AddAsync(pair.Value, Token);
            await registers.Get<int>($"weak/{pair.Key}").WriteAsync(pair.Value, ConsistencyLevel.Eventual, cancellationToken: Token);
        }));

        _isUpgraded = true;
        first.Services.GetRequiredService<RegisterMaster>().Wake();
        var ring = new CopysetRing(Silos);
        await PlacedAsync(hosts, shard => ring.Choose(shard, 3));

        foreach (var durability in Enum.GetValues<RegisterDurability>())
        {
            var read = await registers.ReadManyAsync<int>([.. values.Keys], durability: durability, cancellationToken: Token);
            Assert.All(values, pair => Assert.Equal(pair.Value, read[pair.Key].Value));
        }

        await Task.WhenAll(values.Select(pair => Eventually.TrueAsync(
            async () => await registers.Counter(pair.Key).ReadAsync(Token) == pair.Value
                && (await registers.Get<int>($"weak/{pair.Key}").ReadAsync(ConsistencyLevel.Eventual, Token)).Value == pair.Value,
            $"the weaker writes of {pair.Key} have moved")));
    }

    private static Task PlacedAsync(IHost[] hosts, Func<int, IEnumerable<string>> members) => Eventually.TrueAsync(
        () => hosts.All(host => host.Services.GetRequiredService<RegisterConfigurations>().Latest is { } map
            && map.Shards.Index().All(shard =>
                shard.Item.IsActive && members(shard.Index).ToHashSet().SetEquals(shard.Item.Members.Select(member => member.Name)))),
        "all shards are in their places");

    private async Task DescribeAsOldAsync(IIncomingGrainCallContext call)
    {
        await call.Invoke();
        if (!_isUpgraded && call.Response?.Exception is null && call.Result is ReplicaHostStatus status)
            call.Result = status with { Voting = null };
    }
}
