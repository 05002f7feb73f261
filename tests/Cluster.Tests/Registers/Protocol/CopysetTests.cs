using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Configuration;
using Cluster.Silo.Registers.Convergent;
using Cluster.Silo.Registers.Messages;
using Cluster.Silo.Registers.Placement;
using Cluster.Silo.Registers.Protocol;

namespace Cluster.Tests.Registers;

public sealed class CopysetTests
{
    private static readonly int[] Shards = [.. Enumerable.Range(0, RegisterShards.Durable)];
    private static readonly long[] NoEpochs = new long[RegisterShards.Count];

    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, 0)]
    [InlineData(3, 0)]
    [InlineData(3, 2)]
    [InlineData(3, 3)]
    [InlineData(3, 4)]
    [InlineData(5, 3)]
    [InlineData(9, 0)]
    public void Ring_OfAnySize_IsEven_CrossesZones_AndGivesEachHomeOneCopyset(int replicas, int zones)
    {
        for (var count = 1; count <= 128; count++)
        {
            var silos = Silos(count, zones).ToDictionary(silo => silo.Name, silo => silo.Zone);
            var placed = Place(count, replicas, zones);
            var (members, share) = (Math.Min(replicas, count), (double)Shards.Length / count);

            Assert.All(placed, names => Assert.Equal(members, names.Distinct().Count()));
            Assert.All(placed, names => Assert.Equal(Math.Clamp(zones, 1, members), names.DistinctBy(name => silos[name]).Count()));
            Assert.All(placed.GroupBy(names => names[0]), home => Assert.All(home, names => Assert.Equal(home.First(), names)));
            Assert.Equal(Math.Ceiling(share), placed.CountBy(names => names[0]).Max(home => home.Value));

            // A silo of a smaller zone stands in for the one that its zone lacks.
            var copysets = zones == 0 || count % zones == 0 ? members : members + 2;
            Assert.InRange(placed.SelectMany(names => names).CountBy(name => name).Max(silo => silo.Value), 1, copysets * share + 1);
        }
    }

    /// <summary>The silos first run without zones, as before an upgrade of the chart.</summary>
    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void Plan_ForUpTo12SilosInThreeZones_LeavesEveryShardAMajority_WhicheverZoneIsLost(int replicas)
    {
        var layouts =
            from first in Enumerable.Range(1, 10)
            from second in Enumerable.Range(1, 11 - first)
            from third in Enumerable.Range(1, 12 - first - second)
            select new[] { first, second, third };

        // Five replicas cannot be placed safely unless two zones have a second silo.
        foreach (var sizes in layouts.Where(sizes => sizes.Sum(size => Math.Min(size, replicas / 2)) >= replicas))
        {
            var zones = sizes.SelectMany((size, zone) => Enumerable.Repeat($"zone-{zone}", size));
            var without = Silos(sizes.Sum());
            var (former, planner) = (PlannerOf(without), PlannerOf([.. without.Zip(zones, (silo, zone) => silo with { Zone = zone })]));
            foreach (var shard in Shards)
            {
                var before = former.Plan(shard, [])!;
                var members = planner.Plan(shard, before) ?? before;
                var left = members.Count - members.CountBy(member => planner.Zones[member.Name]).Max(zone => zone.Value);
                Assert.True(left > replicas / 2, $"With zones of {string.Join(", ", sizes)} silos, shard {shard} keeps {left} replicas.");
            }
        }

        RegisterPlanner PlannerOf(ReplicaHostStatus[] silos) =>
            new(replicas, silos, new HashSet<string>(), new Dictionary<string, string>());
    }

    /// <summary>Another order would move most shards of a stored map.</summary>
    [Fact]
    public void Ring_InEveryRelease_HasTheSameOrder() =>
        Assert.Equal(["silo-1", "silo-2", "silo-6", "silo-4", "silo-9", "silo-3", "silo-7", "silo-5", "silo-8"], Found(Silos(9)).Ring!);

    [Fact]
    public void Ring_ThatASiloJoins_KeepsMostReplicasInPlace()
    {
        var joins = Enumerable.Range(3, 125)
            .Select(count => Place(count, 3, 0).Zip(Place(count + 1, 3, 0), (before, after) => after.Except(before).Count()).ToList())
            .ToList();

        Assert.All(joins, moved => Assert.InRange(moved.Max(), 0, 2));
        Assert.All(joins, moved => Assert.InRange(moved.Sum(), 0, 64));
        Assert.InRange(joins.Average(moved => moved.Sum()), 1, 28);
    }

    [Fact]
    public void Plan_WhateverTheHistoryAndOrderOfSilos_IsTheSame()
    {
        var silos = Silos(9, zones: 3);
        var grown = Settle(Settle(Found(silos[..2]), silos[..5]), [.. Enumerable.Reverse(silos)]);

        Assert.Equal(Layout(Found(silos)), Layout(grown));
        Assert.Equal(Layout(grown), Layout(RegisterMap.Parse(grown.ToString())));
    }

    [Fact]
    public void Plan_WhileASiloIsAwayBriefly_MovesNothing_AndGivesItNoFurtherShard()
    {
        var silos = Silos(10, zones: 3);
        var map = Found(silos[..9]);
        foreach (var away in silos[..9])
        {
            Assert.Same(map, Settle(map, [.. silos[..9].Except([away])]));
            Assert.Subset(ShardsOf(map, away), ShardsOf(Settle(map, [.. silos.Except([away])]), away));
            Assert.Empty(ShardsOf(Settle(map, [.. silos.Except([away])], goneForLong: away.Name), away));
        }
    }

    [Fact]
    public void Plan_ForASiloThatLeaves_MovesItsShardsFirst()
    {
        var silos = Silos(9);
        var map = Found(silos);
        silos[4] = silos[4] with { IsLeaving = true };
        var own = ShardsOf(map, silos[4]);

        Assert.Equal(own, Planner(map, silos).ShardsByUrgency(map).Take(own.Count).ToHashSet());
        Assert.Empty(ShardsOf(Settle(map, silos), silos[4]));
        Assert.Same(map, Settle(map, Array.ConvertAll(silos, silo => silo with { IsLeaving = true })));
    }

    [Fact]
    public void Silo_ThatIsReplaced_IsNeededOnlyUntilItsShardsAreActive()
    {
        var silos = Silos(4);
        var replaced = Settle(Found(silos), silos[..3], goneForLong: silos[3].Name);
        var moving = replaced with { Shards = [.. replaced.Shards.Select(shard => shard with { IsActive = false })] };

        Assert.Contains(silos[3].Name, moving.NeededNames);
        Assert.Equal(silos[..3].Select(silo => silo.Name), replaced.NeededNames);
    }

    [Fact]
    public void Plan_ForAMapWithoutARing_MovesItsShardsToOne_EvenWhileASiloIsAway()
    {
        var silos = Silos(9);
        var scattered = Scattered(silos);
        var partly = Settle(scattered, silos[..8]);

        Assert.Equal(Found(silos).Ring, partly.Ring);
        Assert.Subset(ShardsOf(scattered, silos[8]), ShardsOf(partly, silos[8]));
        Assert.Equal(Layout(Found(silos)), Layout(Settle(partly, silos)));
    }

    [Fact]
    public void Plan_ForAMapOfThreeSilosWithoutARing_ChangesOnlyHomes()
    {
        var scattered = Scattered(Silos(3));
        var planned = Settle(scattered, Silos(3));

        Assert.Equal(scattered.Shards, planned.Shards);
        Assert.Equal([21, 21, 22], Shards.CountBy(shard => Home(planned, shard)).Select(home => home.Value).Order());
    }

    [Fact]
    public void Home_ThatIsAbsent_LeavesItsShardsToBothOtherMembers()
    {
        var map = Found(Silos(3));
        HashSet<string> present = ["silo-2", "silo-3"];
        var homes = Shards.Where(shard => Home(map, shard) == "silo-1").Select(shard => map.HomeOf(shard, present));

        Assert.Equal(["silo-2", "silo-3"], homes.Distinct().Order());
    }

    [Fact]
    public void Transfer_ToAQuorumOfNewMembers_BringsWeakerWrites_OnceTheyAreDurable()
    {
        var harness = new ProtocolHarness(replicas: 1);
        var (source, joiner) = (harness["silo-1"], new RegisterReplica(2, []));
        var counter = ConvergentState.Of(Counter.Empty.Add(actor: 1, 7));
        var value = ConvergentState.Of(new LastWriterWins(new WeakVersion(default, new HybridTime(1, 0, 1)), [1]));
        source.Weak.Merge("vname", value);
        source.Weak.Merge("cvisits", source.Weak.Unwritten["cvisits"] = counter);

        var transfer = joiner.Join("silo-2", harness.Configuration.Next([new ReplicaMember("silo-2", 2)])).Response!;
        var logged = new List<JournalEntry>();
        while (transfer.Outstanding.ToList() is [var (name, request)])
        {
            var page = source.Fetch(request);
            logged.AddRange(page.Entries);
            Assert.Equal(source.EntryCount, page.DurableThrough);
            Assert.True(transfer.TryAdd(name, request, page.Response));
        }

        var restarted = new RegisterReplica(2, joiner.Install(transfer).Entries);
        Assert.Equal((counter.Digest, value.Digest), (restarted.Weak["cvisits"].Digest, restarted.Weak["vname"].Digest));
        Assert.Contains(new MergedEntry("cvisits", counter), logged);
    }

    private static ReplicaHostStatus[] Silos(int count, int zones = 0) =>
    [
        .. Enumerable.Range(1, count).Select(number => new ReplicaHostStatus(
            $"silo-{number}", 1, 1, zones == 0 ? null : $"zone-{number % zones}", false, NoEpochs, NoEpochs, NoEpochs, NoEpochs)),
    ];

    private static List<string>[] Place(int silos, int replicas, int zones)
    {
        var ring = new CopysetRing(Silos(silos, zones).Select(silo => new ReplicaCandidate(silo.Name, silo.Zone)));
        return Array.ConvertAll(Shards, shard => ring.Choose(shard, replicas));
    }

    private static RegisterPlanner Planner(RegisterMap map, ReplicaHostStatus[] present, params string[] goneForLong) =>
        new(3, present, goneForLong.ToHashSet(), map.Zones, map);

    private static RegisterMap Found(ReplicaHostStatus[] silos) =>
        Settle(new RegisterMap(1, [.. Enumerable.Repeat(ReplicaConfiguration.First([]), RegisterShards.Count)]), silos);

    /// <summary>A map without a ring, as 0.3.0 and earlier stored it.</summary>
    private static RegisterMap Scattered(ReplicaHostStatus[] silos) => new(
        1,
        [
            .. Enumerable.Range(0, RegisterShards.Count).Select(shard => ReplicaConfiguration.First(
                [.. silos.OrderBy(silo => Fingerprint.Of($"{shard} {silo.Name}")).Take(3).Select(silo => silo.Member(shard))]).Activate()),
        ]);

    /// <summary>Moves 16 shards at a time, as the master does.</summary>
    private static RegisterMap Settle(RegisterMap map, ReplicaHostStatus[] present, params string[] goneForLong)
    {
        for (var round = 0; round <= RegisterShards.Count / 16; round++)
        {
            var planner = Planner(map, present, goneForLong);
            var changes = planner.ShardsByUrgency(map).Select(shard => (shard, members: planner.Plan(shard, map.Shards[shard].Members)))
                .Where(plan => plan.members is not null).Take(16)
                .ToDictionary(plan => plan.shard, plan => map.Shards[plan.shard].Next(plan.members!).Activate());
            if (changes.Count == 0 && !planner.ChangesRing)
                return map;

            map = map.With(changes, planner.Zones, planner.Ring);
        }

        throw new InvalidOperationException("The shards keep moving.");
    }

    private static HashSet<int> ShardsOf(RegisterMap map, ReplicaHostStatus silo) =>
        [.. Enumerable.Range(0, RegisterShards.Count).Where(shard => map.Shards[shard].Members.Contains(silo.Member(shard)))];

    private static string Home(RegisterMap map, int shard) => map.HomeOf(shard, map.MemberNames.ToHashSet())!;

    private static IEnumerable<string> Layout(RegisterMap map) =>
        map.Shards.Select((held, shard) => $"{Home(map, shard)}: {string.Join(' ', held.Members.Select(member => member.Name).Order())}");
}
