using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Configuration;
using Cluster.Silo.Registers.Messages;
using Cluster.Silo.Registers.Protocol;

namespace Cluster.Tests.Registers;

/// <summary>Tests how silos recover when the stored replica map is not the one that their registers belong to.</summary>
public sealed class MapSettlementTests
{
    private static readonly string[] Three = ["silo-1", "silo-2", "silo-3"];
    private static readonly DateTimeOffset Then = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private readonly RegisterMap _map = Serving(Then, Three);

    [Fact]
    public void WithoutARecord_AMapIsFounded_OnlyWhenAllSilosThatMayHoldRegistersHaveAnswered()
    {
        var waiting = Settle(null, [Empty("silo-0")], [], missing: ["silo-1", "silo-2"]);
        Assert.Equal((MapVerdict.Step.Wait, false), (waiting.Kind, waiting.Problem!.IsLasting));
        Assert.Contains("silo-1, silo-2", waiting.Problem.Reason, StringComparison.Ordinal);

        Assert.Equal(MapVerdict.Step.Create, Settle(null, [Empty("silo-0")], []).Kind);
    }

    [Fact]
    public void WithoutARecord_TheMapThatSilosHaveKept_GoesOn_WhenAMajorityIsThere()
    {
        var waiting = Settle(null, [Empty("silo-0"), Holding("silo-1", _map)], [_map], missing: ["silo-2", "silo-3"]);
        Assert.Equal((MapVerdict.Step.Wait, false), (waiting.Kind, waiting.Problem!.IsLasting));
        Assert.Contains("start silo-2, silo-3", waiting.Problem.Reason, StringComparison.Ordinal);

        AssertContinues(
            _map, Settle(null, [Empty("silo-0"), Holding("silo-1", _map), Holding("silo-3", _map)], [_map], missing: ["silo-2"]));
    }

    [Fact]
    public void WithoutARecord_ACopyThatIsOlderThanWhatAMajorityKnows_DoesNotGoOn()
    {
        var later = _map with { Shards = [.. _map.Shards.Select(configuration => configuration.Next(configuration.Members).Activate())] };
        Assert.Equal(
            MapVerdict.Step.Wait, Settle(null, [Holding("silo-1", later), Holding("silo-2", later), Holding("silo-3", _map)], [_map]).Kind);
        AssertContinues(later, Settle(null, [Holding("silo-1", later), Holding("silo-2", later), Holding("silo-3", _map)], [later]));
    }

    /// <summary>Only silo-3 could tell whether the change was activated.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void WithoutARecord_AChangeThatOneMemberHasFinished_GoesOn_ThoughAnotherIsGone(bool isBackWithoutItsDisk)
    {
        var changing = _map with { Shards = [.. _map.Shards.Select(configuration => configuration.Next(configuration.Members))] };
        var (finished, behind) = (Holding("silo-1", changing), Holding("silo-2", _map));
        ReplicaHostStatus[] third = isBackWithoutItsDisk ? [Empty("silo-3") with { Incarnation = 1, Memory = 2 }] : [];

        AssertContinues(changing, Settle(null, [finished, behind, .. third], [changing]));
        AssertContinues(_map, Settle(null, [finished, behind, Holding("silo-3", _map)], [changing]));
        Assert.Equal(MapVerdict.Step.Wait, Settle(null, [finished, .. third], [changing]).Kind);
    }

    [Fact]
    public void WithoutARecord_RegistersOfSilosThatHaveNoCopy_AreNotReset()
    {
        var old = Holding("silo-1", _map) with { Identity = null, Revision = 0 };
        var verdict = Settle(null, [Empty("silo-0"), old], []);
        Assert.Equal((MapVerdict.Step.Wait, true), (verdict.Kind, verdict.Problem!.IsLasting));
    }

    [Fact]
    public void RecordThatIsOlderThanASilosCopy_GivesWayToIt()
    {
        var restored = _map with { Revision = _map.Revision - 1 };
        AssertContinues(_map, Settle(restored, [.. Three.Select(name => Holding(name, _map))], [_map]));
    }

    [Fact]
    public void MapWithoutRegisters_GivesWayToTheOneThatItWasFoundedOver()
    {
        var empty = Serving(Then.AddDays(1), "silo-0");
        var founder = Empty("silo-0", empty);

        // The first silo with registers suspends the new map. A majority restores the old one.
        var disputed = Stored(Settle(empty, [founder, Holding("silo-2", _map)], [empty, _map]));
        Assert.Equal(["silo-2"], disputed.Rivals);
        Assert.All(disputed.Shards, configuration => Assert.False(configuration.IsActive));
        Assert.Equal(
            MapVerdict.Step.Wait, Settle(disputed, [founder, Holding("silo-1", _map), Holding("silo-2", _map)], [empty, _map]).Kind);

        founder = Empty("silo-0", disputed);
        Assert.Equal(
            MapVerdict.Step.Wait,
            Settle(disputed, [founder, Holding("silo-2", _map)], [disputed, _map], missing: ["silo-1", "silo-3"]).Kind);
        AssertContinues(
            _map, Settle(disputed, [founder, Holding("silo-1", _map), Holding("silo-2", _map)], [disputed, _map], missing: ["silo-3"]));

        // The founder's data is unknown while it is down.
        ReplicaHostStatus[] others = [Holding("silo-1", _map), Holding("silo-2", _map)];
        Assert.Contains("Start silo-0", Settle(disputed, others, [_map]).Problem!.Reason, StringComparison.Ordinal);
        AssertContinues(_map, Settle(disputed, others, [_map], givenUp: ["silo-0"]));
    }

    [Fact]
    public void MapWithRegisters_IsNotStoppedByAStrayDisk_ButByAMajority_UntilAnOperatorDecides()
    {
        var used = Serving(Then.AddDays(1), "silo-0");
        var user = Holding("silo-0", used);
        Assert.Equal(MapVerdict.Step.Serve, Settle(used, [user, Holding("silo-2", _map)], [used, _map]).Kind);

        var disputed = Stored(Settle(used, [user, Holding("silo-1", _map), Holding("silo-2", _map)], [used, _map]));
        user = Holding("silo-0", disputed);
        var conflict = Settle(disputed, [user, Holding("silo-1", _map), Holding("silo-2", _map)], [disputed, _map]);
        Assert.Equal((MapVerdict.Step.Wait, true), (conflict.Kind, conflict.Problem!.IsLasting));
        Assert.Contains("silo-0; silo-1, silo-2", conflict.Problem.Reason, StringComparison.Ordinal);

        // A silo that is down does not count as given up.
        Assert.Equal(MapVerdict.Step.Wait, Settle(disputed, [user], [disputed]).Kind);
        Assert.False(Stored(Settle(disputed, [user, Empty("silo-1"), Empty("silo-2")], [disputed])).IsDisputed);
        Assert.False(Stored(Settle(disputed, [user, Empty("silo-1")], [disputed], givenUp: ["silo-2"])).IsDisputed);
        AssertContinues(_map, Settle(
            disputed, [Empty("silo-0") with { Incarnation = 1, Memory = 2 }, Holding("silo-1", _map), Holding("silo-2", _map)], [_map]));
    }

    private static MapVerdict Settle(
        RegisterMap? record, ReplicaHostStatus[] present, RegisterMap[] kept, string[]? missing = null, string[]? givenUp = null)
    {
        Assert.True(MapSettlement.IsNeeded(record, present));
        return new MapSettlement(record, present, kept, missing ?? [], givenUp ?? []).Settle();
    }

    private static RegisterMap Stored(MapVerdict verdict)
    {
        Assert.Equal(MapVerdict.Step.Store, verdict.Kind);
        return verdict.Map!;
    }

    /// <summary>Asserts that the same members catch up from their existing data, under unused epochs.</summary>
    private static void AssertContinues(RegisterMap map, MapVerdict verdict)
    {
        var continued = Stored(verdict);
        Assert.Equal((map.Identity, false), (continued.Identity, continued.IsDisputed));
        Assert.True(continued.Revision > map.Revision);
        Assert.All(continued.Shards.Zip(map.Shards), shard =>
        {
            Assert.Equal(shard.Second.Members, shard.First.Sources);
            Assert.Equal(shard.Second.Epoch, shard.First.SourceEpoch);
            Assert.True(shard.First.Epoch > shard.Second.Epoch + 1);
        });
    }

    private static RegisterMap Serving(DateTimeOffset founded, params string[] silos)
    {
        var planner = new RegisterPlanner(
            3, [.. silos.Select(name => Empty(name))], new HashSet<string>(), new Dictionary<string, string>());
        var map = RegisterMap.Create(
            [.. Enumerable.Range(0, RegisterShards.Count).Select(shard => planner.Plan(shard, [])!)], planner.Zones, founded);
        return map with { Revision = 20, Shards = [.. map.Shards.Select(configuration => configuration.Activate())] };
    }

    private static ReplicaHostStatus Empty(string name, RegisterMap? map = null) => Holding(name, map) with { IsVacant = true };

    private static ReplicaHostStatus Holding(string name, RegisterMap? map)
    {
        long[] epochs = [.. Enumerable.Range(0, RegisterShards.Count).Select(shard => map?.Shards[shard].Epoch ?? 0)];
        return new ReplicaHostStatus(
            name, (ulong)name[^1], 100 + (ulong)name[^1], null, false, epochs, epochs, new long[epochs.Length], epochs, false,
            map?.Identity, map?.Revision ?? 0);
    }
}
