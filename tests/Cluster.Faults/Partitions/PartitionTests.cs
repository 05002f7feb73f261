using Cluster.Faults.Registers;
using Cluster.Faults.Silos;
using Cluster.TestKit.Silos;
using static Cluster.Faults.Partitions.MixedLoad;
using static Cluster.Faults.Partitions.SilosOnHosts;

namespace Cluster.Faults.Partitions;

/// <summary>
/// Partitions silos and stores under register, lock and transaction load. All histories must pass their checkers, and everything must work
/// after the partition heals. Each test prints what worked during the partition and how long recovery took.
/// </summary>
public sealed class PartitionTests(SilosOnHosts hosts, ITestOutputHelper output) : IClassFixture<SilosOnHosts>, IAsyncDisposable
{
    /// <summary>Long enough for an eviction, for every call's deadline, and for TCP to back off.</summary>
    private static readonly TimeSpan CutFor = TimeSpan.FromSeconds(15);

    private static readonly string[] All = StandingSilos.Names;
    private static readonly Kind[] Everything = Enum.GetValues<Kind>();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => hosts.LeaveAsync();

    [LongFact]
    public Task OneSilo_CutFromItsPeersButNotFromClients_IsEvicted_AndAllGoesOn() => RunAsync(
        "isolated",
        network => network.SplitAsync(["silo-1"], ["silo-2", "silo-3"]),
        async cut =>
        {
            await EvictedAsync(cut, "silo-1");
            await RestartBehindTheCutAsync(cut, "silo-1", voter: "silo-2");
            await cut.Load.WorksAsync(RegisterLoad.Now(), Everything);
        });

    [LongestFact]
    public Task OneSilo_ThatReceivesButCannotSend_IsEvicted_AndAllGoesOn() => RunAsync(
        "one-way",
        network => Task.WhenAll(network.DropAsync(["silo-3"], to: "silo-1"), network.DropAsync(["silo-3"], to: "silo-2")),
        cut => EvictedAsync(cut, "silo-3"));

    [LongestFact]
    public Task TwoSilos_ThatReachOnlyTheThird_AreNotEvicted_AndRegistersGoOn() => RunAsync(
        "bridge",
        network => network.SplitAsync(["silo-1"], ["silo-3"]),
        async cut =>
        {
            await SaysAsync(cut.Cluster.Node("silo-1"), "Registers have a quorum, but silo-3 cannot be reached");
            await Task.WhenAll(cut.Load.WorksAsync(cut.At, Kind.Registers), Task.Delay(CutFor, Token));
        });

    [LongestFact]
    public async Task AllSilos_Apart_AreNotSettled_StayReady_AndNoneEnds()
    {
        var registersUsed = await RunAsync(
            "apart",
            network => network.SplitAsync(["silo-1"], ["silo-2"], ["silo-3"]),
            cut => Task.WhenAll([.. cut.Cluster.Nodes.Select(silo => SaysAsync(silo, "No quorum for")), Task.Delay(CutFor, Token)]));

        Assert.Equal(0, registersUsed);
    }

    [LongestFact]
    public Task AllSilos_CutFromRedis_GoOn() => RunAsync(
        "redis",
        network => network.SplitAsync(All, [Redis]),
        async cut =>
        {
            await Task.WhenAll(cut.Cluster.Nodes.Select(silo => SaysAsync(silo, "The membership store has not answered")));
            await Task.WhenAll(cut.Load.WorksAsync(RegisterLoad.Now(), Everything), Task.Delay(CutFor, Token));
        });

    [LongestFact]
    public Task AllSilos_CutFromPostgres_GoOn() => RunAsync(
        "postgres",
        network => network.SplitAsync(All, [Postgres]),
        async cut =>
        {
            await Task.WhenAll(cut.Cluster.Nodes.Select(silo => SaysAsync(silo, "Grain storage 'Default'")));
            var client = await cut.Cluster.ConnectAsync();
            await Eventually.GivesAsync(
                () => client.Silos.ListAsync(cancellationToken: Token),
                silos => silos.All(silo => silo.StorageProblem?.Contains("Grain storage 'Default'", StringComparison.Ordinal) == true));
            await Task.WhenAll(cut.Load.WorksAsync(RegisterLoad.Now(), Everything), Task.Delay(CutFor, Token));
        });

    [LongestFact]
    public Task Minority_WithBothStores_EvictsNoSilo_AndTheMajorityGoesOn() => RunAsync(
        "minority", network => network.SplitAsync(["silo-1", Redis, Postgres], ["silo-2", "silo-3"]), SparesTheMajorityAsync);

    [LongestFact]
    public Task Minority_BehindAFirewallThatRejects_EvictsNoSilo_AndTheMajorityGoesOn() => RunAsync(
        "rejected", network => network.RejectAsync(["silo-1", Redis, Postgres], ["silo-2", "silo-3"]), SparesTheMajorityAsync);

    /// <summary>Restarts a silo, as its supervisor would, and waits until Orleans has tried to vote against it.</summary>
    private static async Task RestartBehindTheCutAsync(Cut cut, string name, string voter)
    {
        var other = cut.Cluster.Node(voter);
        var logged = other.Log.Length;
        var silo = cut.Cluster.Launch(name);
        await Eventually.TrueAsync(
            () => silo.HasExited || other.Log[logged..].Contains($"{name} is joining and does not answer", StringComparison.Ordinal),
            $"{voter} spares {name}");
        cut.Cluster.Verify();
    }

    private static async Task SparesTheMajorityAsync(Cut cut)
    {
        var silo = cut.Cluster.Node("silo-1");
        await SaysAsync(silo, "No quorum for");
        await cut.Load.WorksAsync(cut.At, Kind.Registers);

        // Orleans tries to evict the others when their heartbeats are 30 s old. The silo may have refused that in an earlier test.
        await Eventually.TrueAsync(() => RegisterLoad.Now() - cut.At > 35e9, "the heartbeats of the others are old");
        await EvictionTests.RefusesToEvictAsync(silo, "silo-2, silo-3");
        await Task.Delay(CutFor / 3, Token);
        await cut.Load.WorksAsync(RegisterLoad.Now(), Kind.Registers);
    }

    private static async Task EvictedAsync(Cut cut, string silo)
    {
        cut.Cluster.Node(silo).Exit.Allow(SiloExit.Evicted);
        await Eventually.TrueAsync(() => cut.Cluster.Node(silo).HasExited, $"{silo} learns that it was evicted, and ends");
        cut.Cluster.Verify();
        await cut.Load.WorksAsync(RegisterLoad.Now(), Everything);
        await Eventually.GivesAsync(
            () => cut.Cluster.Node("silo-2").GetAsync("/settled"),
            settled => settled.Status == 200 && settled.Body.Contains($"The replicas on {silo} are down", StringComparison.Ordinal));
    }

    /// <summary>Waits until the silo's health reports the reason. The silo must then be unsettled but pass Kubernetes' probes.</summary>
    private static async Task SaysAsync(NodeProcess silo, string reason)
    {
        await Eventually.GivesAsync(silo.ReadHealthAsync, health => health?.Reasons.Contains(reason, StringComparison.Ordinal) == true);
        Assert.Equal(503, await silo.ProbeAsync("/settled"));
        Assert.Equal((200, 200), (await silo.ProbeAsync("/health"), await silo.ProbeAsync("/alive")));
    }

    private static async Task<long> SettledAtAsync(List<NodeProcess> silos)
    {
        foreach (var silo in silos)
            await Eventually.TrueAsync(async () => silo.HasExited || await silo.ProbeAsync("/settled") == 200, $"{silo.Name} is settled");
        return RegisterLoad.Now();
    }

    /// <summary>Partitions, runs the assertions, heals and checks. Returns the number of registers used during the partition.</summary>
    private async Task<int> RunAsync(string word, Func<SiloNetwork, Task> cut, Func<Cut, Task> meanwhile)
    {
        var cluster = await hosts.StandAsync();
        cluster.RequireServers();
        await using var load = await StartAsync(cluster);
        await load.WorksAsync(0, Everything);
        var calm = RegisterLoad.Now();
        await load.WorksAsync(calm, Everything);

        var logged = cluster.Nodes.Sum(silo => silo.Log.Length);
        await cut(cluster.Network!);
        var cutAt = RegisterLoad.Now();
        await meanwhile(new Cut(cluster, load, cutAt));
        var staying = cluster.Nodes.Where(silo => !silo.HasExited).ToList();
        var healAt = RegisterLoad.Now();
        await cluster.Network!.HealAsync();
        var settled = SettledAtAsync(staying);
        await Task.WhenAll(load.WorksAsync(healAt, Everything), settled);

        await load.CheckAsync(word);
        output.WriteLine($"without a fault, all keys are used within: {load.DescribeFirstUses(calm)}");
        output.WriteLine($"working during the cut of {Seconds(healAt - cutAt)}: {load.DescribeGaps(cutAt, healAt)}");
        output.WriteLine($"after the heal, the first operation succeeds within: {load.DescribeFirstSuccess(healAt)}");
        output.WriteLine($"after the heal, all keys are used within: {load.DescribeFirstUses(healAt)}");
        output.WriteLine($"settled after {Seconds(await settled - healAt)}");
        output.WriteLine($"the silos logged {(cluster.Nodes.Sum(silo => silo.Log.Length) - logged) / 1000} kB");
        output.WriteLine($"{load}");
        cluster.Verify();
        var active = (await (await cluster.ConnectAsync()).Silos.ListAsync(cancellationToken: Token)).Where(silo => silo.State == "Active");
        Assert.Equal(staying.Select(silo => silo.Name).Order(), active.Select(silo => silo.Name).Order());
        return load.Used(Kind.Registers, cutAt, healAt);
    }

    private sealed record Cut(NodeCluster Cluster, MixedLoad Load, long At);
}
