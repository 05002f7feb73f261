using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Configuration;
using Cluster.Silo.Registers.Messages;
using Cluster.Silo.Registers.Protocol;

namespace Cluster.Tests.Registers;

public sealed class RegisterPlannerTests
{
    private const int OnDisk = 5;
    private const int InMemory = RegisterShards.Durable + 5;
    private static readonly Dictionary<string, string> NoZones = [];

    [Fact]
    public void Plan_AfterARestart_KeepsWhoIsOnDisk_AndReplacesWhoWasInMemory()
    {
        var (before, after) = (Planner(Silo(1, 10), Silo(2, 20), Silo(3, 30)), Planner(Silo(1, 11), Silo(2, 20), Silo(3, 30)));
        var (disk, memory) = (before.Plan(OnDisk, [])!, before.Plan(InMemory, [])!);

        Assert.Null(after.Plan(OnDisk, disk));
        Assert.Contains(new ReplicaMember("silo-1", 11), after.Plan(InMemory, memory)!);
        Assert.False(after.IsLost(InMemory, memory));
        Assert.True(after.HasQuorum(InMemory, memory));
    }

    [Fact]
    public void IsLost_OnlyAfterAMajorityHasRestarted()
    {
        var members = Planner(Silo(1, 10), Silo(2, 20), Silo(3, 30)).Plan(InMemory, [])!;

        // Two missing silos may be alive behind a network partition.
        Assert.False(Planner(Silo(3, 30)).IsLost(InMemory, members));
        Assert.False(Planner(Silo(2, 21), Silo(3, 30)).IsLost(InMemory, members));
        Assert.True(Planner(Silo(1, 11), Silo(2, 21)).IsLost(InMemory, members));
        Assert.False(Planner(Silo(1, 11)).IsLost(InMemory, []));
    }

    [Fact]
    public void Plan_WhileASiloIsGoneForAMoment_KeepsZonesApart()
    {
        ReplicaHostStatus[] all = [Silo(1, 1, "a"), Silo(2, 2, "a"), Silo(3, 3, "b"), Silo(4, 4, "c")];
        var planner = Planner(all);
        var map = new RegisterMap(
            1, [.. Enumerable.Range(0, RegisterShards.Durable).Select(shard => ReplicaConfiguration.First(planner.Plan(shard, [])!))]);
        for (var shard = 0; shard < RegisterShards.Durable; shard++)
        {
            var members = map.Shards[shard].Members;
            Assert.Equal(3, members.Select(member => planner.Zones[member.Name]).Distinct().Count());
            foreach (var gone in all)
            {
                var without = new RegisterPlanner(3, [.. all.Except([gone])], new HashSet<string>(), planner.Zones, map);
                Assert.Null(without.Plan(shard, members));
            }
        }
    }

    [Fact]
    public void Shard_WithRestartedMembers_IsOutdated_AndHaltedWhenTooFewOthersVote()
    {
        long[] five = [.. Enumerable.Repeat(5L, RegisterShards.Count)];
        var silos = Enumerable.Range(1, 3).Select(number => Silo(number, 1) with { Epochs = five, Complete = five }).ToArray();
        var configuration = ReplicaConfiguration.First(Planner(silos).Plan(OnDisk, [])!).Activate() with { Epoch = 5 };
        var restarted = silos[0] with { Outdated = five };

        Assert.False(Planner(silos).IsOutdated(OnDisk, configuration));
        Assert.True(Planner(restarted, silos[1], silos[2]).IsOutdated(OnDisk, configuration));
        Assert.False(Planner(restarted, silos[1], silos[2]).IsOutdated(OnDisk, configuration with { Epoch = 6 }));
        Assert.False(Planner(restarted, silos[1], silos[2]).IsHalted(OnDisk, configuration));
        Assert.True(Planner(restarted, silos[1]).IsHalted(OnDisk, configuration));
    }

    private static RegisterPlanner Planner(params ReplicaHostStatus[] present) => new(3, present, new HashSet<string>(), NoZones);

    private static ReplicaHostStatus Silo(int number, ulong memory, string? zone = null)
    {
        var none = new long[RegisterShards.Count];
        return new($"silo-{number}", (ulong)number, memory, zone, false, none, none, none, none);
    }
}
