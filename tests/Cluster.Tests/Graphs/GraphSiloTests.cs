using Cluster.Graphs;
using Cluster.Tests.Hosting;
using Cluster.Tests.Learning;
using Cluster.Tests.Security;

namespace Cluster.Tests.Graphs;

[Collection(nameof(GraphCluster))]
public sealed class GraphSiloTests(GraphCluster two)
{
    private static readonly GraphOptions Weighted = new() { Weight = "km" };

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [LongestFact]
    public Task Files_OnOneTwoAndThreeSilos_HaveTheSameBits() => CompareAsync(Edges(3_000, 9_000));

    [LongestFact]
    public Task Files_WithMoreValuesThanAMessageOrABlockHolds_HaveTheSameBits() => CompareAsync(Edges(150_000, 200_000));

    [LongestTheory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task File_WhenASiloDies_HasTheSameBits_AndTheRunGoesOn(bool isDriver)
    {
        // Rank circulates in the ring without converging, so a lost or repeated round would change the result.
        var text = Csv([.. Edges(3_000, 9_000), "0,-1,1", .. Enumerable.Range(1, 500).Select(i => $"-{i},-{i % 500 + 1},1")]);
        await using var three = new GraphCluster();
        await three.StartAsync(3, 1 << 10, losesASilo: true);
        await using var graph = await three.ReadAsync(text, Weighted);
        await using var undisturbed = await two.ReadAsync(text, Weighted);
        Task? killed = null;
        var rounds = new List<int>();

        var file = await three.CsvAsync(graph.PageRank(0.999, 1000), new SynchronousProgress(now =>
        {
            if (killed is not null)
                rounds.Add(now.Round);
            else if (now.Round >= 300)
                killed = KillAsync(three, isDriver);
        }));

        await killed!;
        Assert.InRange(rounds.Min(), 100, 1000);
        Assert.Equal(await two.CsvAsync(undisturbed.PageRank(0.999, 1000)), file);
        Assert.Equal(await RunAllAsync(two, undisturbed), await RunAllAsync(three, graph));
    }

    [LongestTheory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Graph_WhenASiloDiesWhileReading_HasTheSameBits(bool isDriver)
    {
        var rows = Edges(3_000, 100_000);
        await using var three = new GraphCluster();
        await three.StartAsync(3, 1 << 10, losesASilo: true);

        var reading = three.ReadAsync(Csv(rows), Weighted);
        while (!reading.IsCompleted && !Directory.EnumerateFiles(three.Store.Path, "vertices", SearchOption.AllDirectories).Any())
            await Task.Delay(1, Token);
        await KillAsync(three, isDriver);

        await using var graph = await reading;
        Assert.Equal(await RunAllAsync(two, rows), await RunAllAsync(three, graph));
    }

    [LongFact]
    public async Task Program_WithOnlyTheRuleLearning_MayNotWriteOrRunCode()
    {
        using var store = new TemporaryFolder();
        using var certificates = new TestCertificates();
        await using var guarded = new EmbeddedCluster();
        var settings = certificates.Issue("silo");
        (settings["Cluster:Stores:main:Url"], settings["Cluster:Access:analyst"]) = (store.Path, "learning");
        await guarded.StartSiloAsync("one", settings: settings);
        var analyst = await guarded.StartClientAsync(settings: certificates.Issue("analyst"));

        await using var graph = await analyst.Graphs.ReadAsync(two.Write("src,dst\n1,2"), null, Token);

        Assert.Single(await graph.PageRank().TopAsync(1, Token));
        await Assert.ThrowsAsync<AccessDeniedException>(() => graph.PageRank().WriteCsvAsync("store://main/ranks.csv", Token));
        await Assert.ThrowsAsync<AccessDeniedException>(() => Spread(graph).TopAsync(1, Token));
    }

    private static Task KillAsync(GraphCluster cluster, bool isDriver)
    {
        var (silos, driver) = (cluster.Silos.Silos, cluster.Silos.Driver);
        Assert.NotNull(driver);
        return silos.KillSiloAsync(silos.Silos.First(silo => (silo == driver) == isDriver), Token);
    }

    private static string[] Edges(int vertices, int count)
    {
        var random = new Random(1);
        return [.. Enumerable.Range(0, count).Select(_ => $"{Next()},{Next()},0.{random.Next()}")];

        int Next() => (int)(vertices * Math.Pow(random.NextDouble(), 3));
    }

    private static string Csv(IEnumerable<string> rows) => string.Join('\n', rows.Prepend("src,dst,km"));

    private static GraphQuery<double> Spread(Graph graph) =>
        graph.Pregel(_ => 1.0, edge => edge.FromValue * edge.Weight / edge.FromOutDegree, Combine.Sum, (_, sum) => sum, 3);

    private static async Task<string[]> RunAllAsync(GraphCluster cluster, IEnumerable<string> rows)
    {
        await using var graph = await cluster.ReadAsync(Csv(rows), Weighted);
        return await RunAllAsync(cluster, graph);
    }

    private static Task<string[]> RunAllAsync(GraphCluster cluster, Graph graph) => Task.WhenAll(
        cluster.CsvAsync(graph.PageRank(rounds: 5, weighted: true)), cluster.CsvAsync(graph.ConnectedComponents()),
        cluster.CsvAsync(graph.ShortestPaths("0")), cluster.CsvAsync(graph.Triangles()), cluster.CsvAsync(Spread(graph)));

    private async Task CompareAsync(string[] rows)
    {
        await using GraphCluster one = new(), three = new();
        await Task.WhenAll(one.StartAsync(1, 1 << 20), three.StartAsync(3, 1100));

        var files = await RunAllAsync(one, rows);

        Assert.Equal(files, await RunAllAsync(two, rows));
        Assert.Equal(files, await RunAllAsync(three, Enumerable.Reverse(rows)));
    }
}
