using System.Globalization;
using Cluster.Graphs;

namespace Cluster.Tests.Graphs;

/// <summary>The validation graphs of LDBC Graphalytics, with the parameters of its own tests.</summary>
[Collection(nameof(GraphCluster))]
public sealed class GraphalyticsTests(GraphCluster cluster)
{
    private static readonly string? Folder = Environment.GetEnvironmentVariable("CLUSTER_GRAPHALYTICS");

    [LongTheory]
    [InlineData("BFS", "dir", 1)]
    [InlineData("BFS", "undir", 1)]
    [InlineData("BFS", "example-directed", 1)]
    [InlineData("BFS", "example-undirected", 2)]
    [InlineData("SSSP", "dir", 1)]
    [InlineData("SSSP", "undir", 1)]
    [InlineData("SSSP", "example-directed", 1)]
    [InlineData("SSSP", "example-undirected", 2)]
    [InlineData("PR", "dir", 14)]
    [InlineData("PR", "undir", 26)]
    [InlineData("PR", "example-directed", 2)]
    [InlineData("PR", "example-undirected", 2)]
    [InlineData("WCC", "dir", 0)]
    [InlineData("WCC", "undir", 0)]
    [InlineData("WCC", "example-directed", 0)]
    [InlineData("WCC", "example-undirected", 0)]
    public async Task Algorithm_OnAValidationGraph_HasItsAnswer(string algorithm, string name, int sourceOrRounds)
    {
        Assert.SkipWhen(Folder is null, "It needs CLUSTER_GRAPHALYTICS: the folder validation-graphs of ldbc/ldbc_graphalytics.");
        var isExample = name.StartsWith("example", StringComparison.Ordinal);
        var stem = Path.Combine(Folder, isExample ? "example" : algorithm.ToLowerInvariant(), name);
        var (input, answer) = isExample ? (stem, $"{stem}-{algorithm}") : ($"{stem}-input", $"{stem}-output");

        // The other inputs list each vertex with its neighbors, and have undirected edges twice.
        var isEdgeList = File.Exists($"{input}.e");
        var rows = isEdgeList
            ? Rows($"{input}.e").Select(row => string.Join(',', row)).Concat(Rows($"{input}.v").Select(row => $"{row[0]},,"))
            : Rows(input).SelectMany(row => row[1..].Append("").Select(neighbor => $"{row[0]},{neighbor},1"));
        var options = new GraphOptions { Weight = algorithm == "SSSP" ? "w" : null, Undirected = isEdgeList && name.Contains("undir") };
        await using var graph = await cluster.ReadAsync(string.Join('\n', rows.Prepend("src,dst,w")), options);
        var file = await (algorithm == "WCC"
            ? cluster.CsvAsync(graph.ConnectedComponents())
            : cluster.CsvAsync(algorithm == "PR" ? graph.PageRank(rounds: sourceOrRounds) : graph.ShortestPaths($"{sourceOrRounds}")));

        var ours = file.Split('\n')[1..^1].Select(line => line.Split(',')).ToDictionary(row => row[0], row => Number(row[1]));
        var tolerance = algorithm is "PR" or "SSSP" ? 1e-4 : 0;
        Assert.Equal(Rows(answer).Count(), ours.Count);
        Assert.All(Rows(answer), row => Assert.Equal(Number(row[1]), ours[row[0]], tolerance * Math.Abs(Number(row[1]))));
    }

    private static IEnumerable<string[]> Rows(string file) =>
        File.ReadLines(file).Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries)).Where(row => row.Length > 0);

    // Unreachable is -1.
    private static double Number(string text) =>
        text is "" or "Infinity" or "9223372036854775807" ? -1 : double.Parse(text, CultureInfo.InvariantCulture);
}
