using Cluster.Registers;
using Cluster.Silo.Registers.Configuration;
using Cluster.Silo.Registers.Placement;
using Cluster.Tests.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Cluster.Tests.Registers;

/// <summary>Six silos whose stored map has no ring, like the maps of 0.3.0 and earlier.</summary>
public sealed class PlacementUpgradeTests
{
    private static readonly ReplicaCandidate[] Silos = [.. Enumerable.Range(1, 6).Select(number => new ReplicaCandidate($"silo-{number}"))];
    private static readonly CopysetRing Ring = new(Silos);
    private static readonly Dictionary<string, string?> Settings =
        new() { ["Cluster:Registers:Timeout"] = "00:01:00", ["Cluster:Registers:HandOverTimeout"] = "00:00:00" };

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [LongestFact]
    public async Task Shards_OfAMapWithoutARing_MoveToCopysets_WithAllData()
    {
        await using var cluster = new EmbeddedCluster();
        var hosts = await Task.WhenAll(Silos.Select(silo => cluster.StartSiloAsync(silo.Name, settings: Settings)));
        var registers = (await cluster.StartClientAsync(settings: Settings)).Registers;
        await PlacedAsync(hosts, after: 0);

        var values = Enumerable.Range(1, 300).ToDictionary(number => $"moved/{number}");
        await registers.WriteManyAsync(values, cancellationToken: Token);
        await registers.WriteManyAsync(values, durability: RegisterDurability.Replicated, cancellationToken: Token);
        await Task.WhenAll(values.Select(async pair =>
        {
            await registers.Counter(pair.Key).AddAsync(pair.Value, Token);
            await registers.Get<int>($"weak/{pair.Key}").WriteAsync(pair.Value, ConsistencyLevel.Eventual, cancellationToken: Token);
        }));

        // Each shard moves to other silos first, and the master then moves it back.
        var storage = hosts[0].Services.GetRequiredService<RegisterMapStorage>();
        var (map, eTag) = await storage.ReadAsync();
        var moves = map!.Shards.Index().ToDictionary(shard => shard.Index, shard => shard.Item.Next(map.Shards[shard.Index ^ 32].Members));
        await storage.WriteAsync(map.With(moves, map.Zones, ring: null), eTag);
        hosts[0].Services.GetRequiredService<RegisterMaster>().Wake();
        await PlacedAsync(hosts, after: map.Revision + 1);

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

    private static Task PlacedAsync(IHost[] hosts, long after) => Eventually.TrueAsync(
        () => hosts.All(host => host.Services.GetRequiredService<RegisterConfigurations>().Latest is { Ring: not null } map
            && map.Revision > after
            && map.Shards.Index().All(shard => shard.Item.IsActive
                && Ring.Choose(shard.Index, 3).ToHashSet().SetEquals(shard.Item.Members.Select(member => member.Name)))),
        "all shards are in their places");
}
