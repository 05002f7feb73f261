using Cluster.Graphs;
using Cluster.Sql;

namespace Cluster.Referees;

/// <summary>Pandas writes random graphs with self-loops, parallel edges and isolated vertices. networkx checks the results.</summary>
public sealed class NetworkxTests(RefereedCluster cluster)
{
    private const string Rows = """
        import os, random, sys
        import pandas as pd
        os.chdir(sys.argv[1])
        files = sys.argv[2:]
        def rows(file):
            r = random.Random(file)
            name = (lambda i: f'é "{i}",') if 'strings' in file else (lambda i: i * 1_000_003 - 5_000_000)
            size = 12_000 if 'large' in file else 1200
            end = lambda: name(int(0.75 * size * r.random() ** 3))
            edges = [(end(), end(), r.choice([0, 1, r.random() * 9])) for _ in range(size)]
            return name(0), edges + [(name(size + i), None, None) for i in range(5)]

        """;

    private const string Write = Rows + """
        for file in files:
            table = pd.DataFrame(rows(file)[1], columns=['src', 'dst', 'km'])
            if file.endswith('.parquet'): table.to_parquet(file, row_group_size=500)
            elif file.endswith('.json'): table.to_json(file, orient='records', double_precision=15)
            elif file.endswith('.xlsx'): table.to_excel(file)
            else: table.to_csv(file)
        """;

    private const string Check = Rows + """
        import networkx as nx
        def check(name, expected, tolerance=None):
            table = pd.read_parquet(f'{file}.{name}')
            assert list(table.vertex) == sorted(g), (file, name)
            table = table.dropna()
            ours = dict(zip(table.vertex, table.iloc[:, 1]))
            assert ours.keys() == expected.keys(), (file, name)
            assert sum(abs(ours[v] - expected[v]) for v in ours) < tolerance if tolerance else ours == expected, (file, name)
        for file in files:
            source, edges = rows(file)
            g = nx.MultiGraph() if 'both' in file else nx.MultiDiGraph()
            g.add_nodes_from(edge[0] for edge in edges)
            g.add_weighted_edges_from(edge for edge in edges if edge[1] is not None)
            simple = nx.Graph(g)
            assert nx.number_of_selfloops(g) and g.size() > simple.size()
            check('ranks', nx.pagerank(g, weight=None, tol=1e-16, max_iter=999), 1e-9)
            check('weighted', nx.pagerank(g, 0.6, tol=1e-16, max_iter=999), 1e-9)
            check('components', {v: min(part) for part in nx.connected_components(simple) for v in part})
            check('paths', nx.single_source_dijkstra_path_length(g, source), 1e-10)
            check('triangles', nx.triangles(simple))
            largest, rest = {}, nx.DiGraph(g)
            for index, v in reversed(list(enumerate(sorted(g)))):
                reached = nx.descendants(rest, v) | {v} if v in rest else []
                largest |= dict.fromkeys(reached, index)
                rest.remove_nodes_from(reached)
            check('pregel', largest)
        """;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Algorithms_OnRandomGraphsInAllFormats_AgreeWithNetworkx()
    {
        using var folder = new TemporaryFolder();
        string[] files = ["large.csv", "both.parquet", "strings.parquet", "strings-both.csv.gz", "a.json", "a.xlsx", "table.parquet"];
        await Python.RunAsync(Write, [folder.Path, .. files]);
        await cluster.Client.Sql.ExecuteAsync(SqlQuery.FromText($"CREATE TABLE edges AS FROM '{folder.File(files[^1])}'"), Token);

        foreach (var name in files)
        {
            var (file, options) = (folder.File(name), new GraphOptions { Weight = "km", Undirected = name.Contains("both") });
            await using var graph = await (name == files[^1]
                ? cluster.Client.Graphs.ReadTableAsync("edges", options, Token)
                : cluster.Client.Graphs.ReadAsync(file, options, Token));
            await graph.PageRank().WriteParquetAsync($"{file}.ranks", Token);
            await graph.PageRank(0.6, weighted: true).WriteParquetAsync($"{file}.weighted", Token);
            await graph.ConnectedComponents().WriteParquetAsync($"{file}.components", Token);
            await graph.ShortestPaths(name.Contains("strings") ? "é \"0\"," : "-5000000").WriteParquetAsync($"{file}.paths", Token);
            await graph.Triangles().WriteParquetAsync($"{file}.triangles", Token);
            await graph.Pregel(vertex => vertex.Index, edge => edge.FromValue, Combine.Max, (x, y) => Math.Max(x, y), 99, onlyChanged: true)
                .WriteParquetAsync($"{file}.pregel", Token);
        }

        await Python.RunAsync(Check, [folder.Path, .. files]);
    }

    [Theory]
    [InlineData("1.5::DOUBLE", "has a fraction")]
    [InlineData("16777217::FLOAT", "too large to be exact")]
    [InlineData("DATE '2024-01-31'", "holds no integers or strings")]
    public async Task Ids_ThatAreNotExact_AreRefused(string id, string message)
    {
        var read = cluster.Client.Graphs.ReadQueryAsync(SqlQuery.FromText($"SELECT 1 AS src, {id} AS dst"), null, Token);

        Assert.Contains(message, (await Assert.ThrowsAsync<GraphFailedException>(() => read)).Message);
    }
}
