using Cluster.Faults.Registers;
using Cluster.TestKit.Silos;
using static Cluster.Faults.Partitions.MixedLoad;

namespace Cluster.Faults.Partitions;

/// <summary>Cuts off three of nine silos under register, lock and transaction load, and checks the histories.</summary>
public sealed class NineSiloPartitionTests(ITestOutputHelper output)
{
    /// <summary>The replication ring of these silos. <c>CopysetTests</c> pins this order.</summary>
    private static readonly string[] Ring = ["silo-1", "silo-2", "silo-6", "silo-4", "silo-9", "silo-3", "silo-7", "silo-5", "silo-8"];

    private static readonly Kind[] Everything = Enum.GetValues<Kind>();

    [LongestFact]
    public Task EveryThirdSilo_CutOff_IsEvictedAndReplaced_AndAllGoesOn() => RunAsync(
        "nine-spread",
        [Ring[0], Ring[3], Ring[6]],
        async (survivor, load) =>
        {
            await load.WorksAsync(RegisterLoad.Now(), Everything);
            await Eventually.GivesAsync(
                () => survivor.GetAsync("/settled"),
                settled => settled.Status == 200 && !settled.Body.Contains("are down", StringComparison.Ordinal));
            await load.WorksAsync(RegisterLoad.Now(), Everything);
        });

    [LongestFact]
    public Task WholeCopyset_CutOff_StopsItsShards_UntilItIsBack() => RunAsync(
        "nine-copyset",
        Ring[..3],
        (survivor, _) => Eventually.GivesAsync(
            survivor.ReadHealthAsync, health => health?.Reasons.Contains("No quorum for", StringComparison.Ordinal) == true));

    private static async Task StartSilosAsync(NodeCluster cluster, string[] names)
    {
        foreach (var together in names.Chunk(3))
            await Task.WhenAll(together.Select(cluster.StartAsync));

        foreach (var silo in cluster.Nodes)
            await Eventually.GivesAsync(() => silo.GetAsync("/settled"), settled => settled.Status == 200);
    }

    private async Task RunAsync(string word, string[] minority, Func<NodeProcess, MixedLoad, Task> meanwhile)
    {
        await using var cluster = await NodeCluster.OnHostsAsync(Ring);

        // Nine silos that share a small machine can starve each other for seconds.
        cluster.Running(NodeProcess.AssemblyOf("tests", "Cluster.Bank")).With("Cluster:Silo:ProbeTimeout", "00:00:02").RequireServers();
        await StartSilosAsync(cluster, Ring);
        await using var load = await StartAsync(cluster);
        await load.WorksAsync(0, Everything);

        Array.ForEach(minority, name => cluster.Node(name).Exit.Allow(SiloExit.Evicted));
        await cluster.Network!.SplitAsync(minority, [.. Ring.Except(minority)]);
        await Eventually.TrueAsync(() => minority.All(name => cluster.Node(name).HasExited), "the minority is evicted, and ends");
        await meanwhile(cluster.Node(Ring[^1]), load);
        cluster.Verify();

        await cluster.Network.HealAsync();
        await StartSilosAsync(cluster, minority);
        await load.WorksAsync(RegisterLoad.Now(), Everything);
        await load.CheckAsync(word);
        output.WriteLine($"{load}");
        cluster.Verify();
    }
}
