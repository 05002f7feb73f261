using Cluster.Graphs;
using Cluster.TestKit.Silos;

namespace Cluster.Faults.Silos;

public sealed class GraphUpgradeTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Graph_BesideASiloOfTheSecondRelease_IsRefusedUntilItLeaves()
    {
        var release = Environment.GetEnvironmentVariable("CLUSTER_SECOND_RELEASE");
        Assert.SkipWhen(release is null, "It needs a build of the second release in CLUSTER_SECOND_RELEASE, as .ci/full makes it.");
        using var folder = new TemporaryFolder();
        var file = folder.Write("edges.csv", "src,dst\n1,2");
        var oldNode = Path.Combine(release, "src/Cluster.Node/bin/Debug/net10.0/Cluster.Node.dll");
        await using var silos = await SiloProcesses.StartShippedAsync(Token, count: 1, nodeAssembly: oldNode);
        await silos.AddAsync(1, Token, NodeAssembly.Path);
        var client = await silos.ConnectAsync(Token);

        var refused = await Assert.ThrowsAsync<GraphFailedException>(() => client.Graphs.ReadAsync(file, null, Token));
        Assert.Contains("Update all silos", refused.Message, StringComparison.Ordinal);

        silos.Silos[0].Stop();
        await Eventually.TrueAsync(() => silos.Silos[0].HasExited, "the old silo to stop");
        await using var graph = await (await silos.ConnectAsync(Token)).Graphs.ReadAsync(file, null, Token);
        Assert.Equal("2", (await graph.PageRank().TopAsync(1, Token))[0].Key);
    }
}
