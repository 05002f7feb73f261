using Cluster.Cli.Connection;
using Cluster.Graphs;
using Cluster.Tests.Cli;

namespace Cluster.Tests.Graphs;

[Collection(nameof(GraphCluster))]
public sealed class GraphQueryTests(GraphCluster cluster)
{
    private const string Roads = "from,to,km\nb,c,1\nc,[d],2\n[d],b,4\nc,e,6\nx,y,1\n";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("components", "components: 2 COMPONENT VERTICES [d] 4 x 2")]
    [InlineData("triangles --top 2", "triangles: 1 VERTEX TRIANGLES [d] 1 b 1")]
    [InlineData("paths --source b", "reached: 4 VERTEX DISTANCE b 0 c 1 [d] 2 e 2")]
    [InlineData("paths --source x --from to --to from", "reached: 1 VERTEX DISTANCE x 0")]
    [InlineData("paths --source e --weight km --undirected", "reached: 4 VERTEX DISTANCE e 0 c 6 b 7 [d] 8")]
    [InlineData("pagerank --rounds 1 --damping 0.6 --weight km", "rounds: 1, not converged VERTEX RANK b 0.2 c 0.2 y 0.2 e 0.175")]
    public async Task Command_OnASmallGraph_PrintsItsTop(string arguments, string expected)
    {
        var run = await RunAsync(Roads, arguments.Split(' '));

        var words = run.Output.Split([' ', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries);
        Assert.StartsWith($"vertices: 6, edges: 5, {expected}", string.Join(' ', words));
    }

    [Fact]
    public async Task Command_WithJsonAndOut_ReportsWarningsAndWritesAllVertices()
    {
        var run = await RunAsync("a,b\nc,\n", "paths", "--no-header", "--source", "a", "--json", "--out", "store://main/paths.tsv");

        Assert.Equal((2, 1), (run.Document.GetProperty("count").GetInt32(), run.Document.GetProperty("warnings").GetArrayLength()));
        Assert.Equal("vertex\tdistance\na\t0\nb\t1\nc\t\n", await File.ReadAllTextAsync(cluster.Store.File("paths.tsv"), Token));
    }

    [Theory]
    [InlineData("=1+1,a", "=1+1,=1+1\na,=1+1")]
    [InlineData("=1+1,a", "'=1+1,'=1+1\na,'=1+1", "--spreadsheet")]
    [InlineData("-5,9007199254740993", "-5,-5\n'9007199254740993,-5", "--spreadsheet")]
    public async Task Ids_ThatASpreadsheetWouldChange_AreEscapedOrReported(string edge, string rows, params string[] options)
    {
        var file = cluster.Write("");

        var run = await RunAsync($"src,dst\n{edge}", ["components", "--out", file, .. options]);

        Assert.Equal($"vertex,component\n{rows}\n", await File.ReadAllTextAsync(file, Token));
        Assert.Equal(options is [], run.Error.Contains("may run 3 of the output's cells"));
    }

    [Fact]
    public async Task ColumnNamedWeight_IsFound_AndItsFaultsStopOnlyTheAlgorithmsThatUseIt()
    {
        const string Weighted = "source,target,Weight\na,b,1.5\nb,c,1\na,c,9\n";
        await using var faulty = await cluster.ReadAsync(Weighted + "c,d,\n");

        var (found, ignored) = (await DistanceAsync(), await DistanceAsync("--weight", ""));

        Assert.Equal((2.5, 1.0), (found, ignored));
        Assert.Equal(1, (await faulty.Triangles().RunAsync(cancellationToken: Token)).Count);
        await FailsAsync(faulty.ShortestPaths("a").TopAsync(1, Token), "The weight in line 5");

        async Task<double> DistanceAsync(params string[] options) =>
            (await RunAsync(Weighted, ["paths", "--source", "a", "--json", .. options])).Document.GetProperty("top")[2]
                .GetProperty("value").GetDouble();
    }

    [Fact]
    public async Task Query_ThatDoesNotSuitTheGraphOrItsFiles_IsRefused()
    {
        using var outside = new TemporaryFolder();
        var input = cluster.Write(Roads + "y,z,-1");
        await using var plain = await cluster.Graphs.ReadAsync(input, null, Token);
        await using var negative = await cluster.Graphs.ReadAsync(input, new() { Weight = "km" }, Token);

        await FailsAsync(plain.ShortestPaths("B").TopAsync(1, Token), "no vertex 'B'");
        await FailsAsync(plain.PageRank(weighted: true).TopAsync(1, Token), "no weights");
        await FailsAsync(negative.ShortestPaths("b").TopAsync(1, Token), $"line 7 of {input} is negative");
        await FailsAsync(negative.PageRank(weighted: true).TopAsync(1, Token), "is negative");
        await FailsAsync(plain.Triangles().WriteCsvAsync(input, Token), "among the inputs");
        await FailsAsync(plain.Triangles().WriteCsvAsync(outside.File("out.csv"), Token), "may not be written");
        await FailsAsync(cluster.Graphs.ReadAsync(outside.Write("in.csv", Roads), null, Token), "may not be read");
        Assert.Throws<ArgumentOutOfRangeException>(() => plain.PageRank(double.NaN));
    }

    [LongTheory]
    [InlineData(false, 15, 3, false)]
    [InlineData(true, 5, 2, true)]
    public async Task Pregel_FromAnUnchangedVertex_SendsUnlessOnlyChanged(bool onlyChanged, long sum, int rounds, bool hasConverged)
    {
        await using var graph = await cluster.ReadAsync("from,to\na,b\nc,b");
        var given = new Dictionary<string, long> { ["a"] = 5, ["b"] = 0, ["c"] = -1 };

        var result = await graph.Pregel(
            vertex => given[vertex.Id], edge => edge.FromValue > 0 ? edge.FromValue : null, Combine.Sum, (x, y) => x + y, 3, onlyChanged)
            .RunAsync(cancellationToken: Token);

        Assert.Equal((sum, rounds, hasConverged), (result.Top.ToDictionary()["b"], result.Rounds, result.HasConverged));
    }

    [LongFact]
    public async Task Pregel_Functions_HaveTheProgramsCulture()
    {
        await using var graph = await cluster.ReadAsync("from,to\na,b");
        System.Globalization.CultureInfo.CurrentCulture = new("de-DE");

        var query = graph.Pregel<double>(
            _ => double.Parse("0,5"), _ => double.Parse("0,25"), Combine.Sum, (x, y) => x + y + double.Parse("0,125"), 1);

        Assert.Equal([KeyValuePair.Create("b", 0.875)], await query.TopAsync(1, Token));
    }

    [LongestFact]
    public async Task Pregel_ThatReadsAStaticField_GetsTheProgramsValue()
    {
        await using var graph = await cluster.ReadAsync("from,to\na,b\nc,b");
        using var program = new Data.UserProgram("""
            public static class Sums
            {
                static long Start;
                public static GraphQuery<long> Of(Graph graph)
                {
                    Start = 7;
                    return graph.Pregel(_ => Start, edge => edge.FromValue, Combine.Sum, (_, sum) => sum, 1);
                }
            }
            """);

        Assert.Equal([KeyValuePair.Create("b", 14L)], await program.Call<GraphQuery<long>>("Sums", "Of", graph).TopAsync(1, Token));
    }

    [LongFact]
    public async Task Pregel_ThatThrowsOrOverflows_Fails()
    {
        await using var graph = await cluster.ReadAsync("from,to\na,b\nc,b");

        await FailsAsync(
            graph.Pregel(vertex => vertex.Index, edge => 1 / edge.FromValue, Combine.Max, (_, y) => y, 1).TopAsync(1, Token),
            "send threw DivideByZeroException for vertex 'a'");
        await FailsAsync(graph.Pregel(_ => 0L, _ => long.MaxValue, Combine.Sum, (_, y) => y, 1).TopAsync(1, Token), "overflows");
        Assert.Throws<ArgumentException>(() => graph.Pregel(_ => 0, _ => 1, Combine.Sum, (_, y) => y, 1));
    }

    private static async Task FailsAsync(Task run, string message) =>
        Assert.Contains(message, (await Assert.ThrowsAsync<GraphFailedException>(() => run)).Message);

    private async Task<CliRun> RunAsync(string edges, params string[] arguments)
    {
        await using var appHost = await FakeAppHost.StartAsync();
        var run = await CliRun.RunAsync(
            appHost.Folder, ["graph", arguments[0], cluster.Write(edges), .. arguments[1..]],
            (_, _, _) => Task.FromResult(new ClusterConnection(cluster.Silos.Client)), cancellationToken: Token);
        Assert.True(run.ExitCode == 0, run.Error + run.Output);
        return run;
    }
}
