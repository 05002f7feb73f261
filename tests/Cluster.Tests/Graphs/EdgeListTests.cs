using Cluster.Graphs;

namespace Cluster.Tests.Graphs;

/// <summary>The text formats of graph tools: plain edge lists, SNAP, KONECT and Matrix Market.</summary>
[Collection(nameof(GraphCluster))]
public sealed class EdgeListTests(GraphCluster cluster)
{
    private const string Matrix = "%%MatrixMarket matrix ";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [LongTheory]
    [InlineData("1  2\n2  3\n4  5\n", "1,1 2,1 3,1 4,4 5,4", null)]
    [InlineData("   1   2\n   2   3\n  10  11\n", "1,1 2,1 3,1 10,10 11,10", null)]
    [InlineData("1 2 \n2\t3\n 4  5\n", "1,1 2,1 3,1 4,4 5,4", null)]
    [InlineData("1 2\n2 3\n# end\n4 5\n# done\n", "1,1 2,1 3,1 4,4 5,4", null)]
    [InlineData("# a, b\r\n# c, d\r\n#---\r\n1 2 # \"first\r\n\t% 7 8\r\n2 3\r\n#", "1,1 2,1 3,1", null)]
    [InlineData("src,dst\n1,2\n# end\n2,3\n% Arabica,3\n", "1,1 2,1 3,1", "Line 5 of")]
    [InlineData("# SrcNId\tDstNId\n1\t3\n1\t6\n", "1,1 3,1 6,1", null)]
    [InlineData("#citing cited\n1 3\n1 6\n", "1,1 3,1 6,1", null)]
    [InlineData("% asym posweighted\n% 3 4 4\n1 2\t4\n2 3\t1\n3 4\t2\n", "1,1 2,1 3,1 4,1", null)]
    [InlineData("1 2\t4\n2 3\t1\n", "1,1 2,1 3,1", "--separator")]
    [InlineData("#7 8\n1 2\n", "1,1 2,1", "Line 1 of")]
    [InlineData("1\t2\n#tag\t2\n", "1,1 2,1", "Line 2 of")]
    [InlineData("1\t2\n% Arabica\t2\n", "1,1 2,1", "Line 2 of")]
    [InlineData("1 2\n#_tag 2\n", "1,1 2,1", "Line 2 of")]
    [InlineData("source,target,% target\n1,2,50\n", "1,1 2,1", null)]
    [InlineData("#id\tsrc\tdst\n7\t1\t2\t\n8\t2\t3\t\n", "1,1 2,1 3,1", null)]
    [InlineData("#id\tsrc\tdst\tnote\n7\t1\t2\n8\t2\t3\tnew\n9\t3\t1\tolder\n", "1,1 2,1 3,1", null)]
    [InlineData("from to\n#a  b\n% of\n\"#\"\tb\n", "#,# #a,# b,#", "Line 3 of")]
    [InlineData("% bip unweighted\n% 3 3 3\n1 2\n2 3\n3 1\n", "-3,-3 -2,-2 -1,-1 1,-2 2,-3 3,-1", "bipartite")]
    [InlineData(Matrix + "coordinate pattern symmetric\n5 5 3\n2 1\n3 2\n4 3\n", "1,1 2,1 3,1 4,1 5,5", null)]
    [InlineData("src\tdst\nNew York\tRome\n% Arabica\tOslo\n", "% Arabica,% Arabica New York,New York Oslo,% Arabica Rome,New York", null)]
    [InlineData(" src dst\n0 1 2\n1 2 3\n", "1,1 2,1 3,1", null)]
    [InlineData("1 2 7\n3  8\n", "1,1 2,1 3,3", "A vertex is missing")]
    [InlineData("1\t2\t7\n3\t\t8\n", "1,1 2,1 3,3", "A vertex is missing")]
    public async Task Components_OfAnEdgeList_HaveItsVertices(string text, string components, string? warning)
    {
        await using var graph = await cluster.ReadAsync(text);

        Assert.Equal($"vertex,component {components} ", (await cluster.CsvAsync(graph.ConnectedComponents())).Replace('\n', ' '));
        Assert.Equal(warning is null ? 0 : 1, graph.Warnings.Count);
        Assert.All(graph.Warnings, found => Assert.Contains(warning!, found));
    }

    [LongTheory]
    [InlineData("% sym unweighted\n% 2 3 3\n1 2\n2 3\n", null, "1,2 2,1 3,0")]
    [InlineData("% sym posweighted\n% 3 4 4\n1 2  4\n2 3  1\n3 4  2\n", "3", "1,5 2,1 3,0 4,2")]
    [InlineData("% asym unweighted\n1\t3\n3\t2\n", null, "1, 2,1 3,0")]
    [InlineData("# dst\tsrc\n1\t3\n3\t2\n", null, "1,1 2, 3,0")]
    [InlineData(Matrix + "coordinate real general\n% made by hand\n4 4 3\n1 2 0.5\n2 3 1.5\n3 4 2.5\n", "3", "1, 2, 3,0 4,2.5")]
    [InlineData(Matrix + "coordinate real symmetric\n%----\n%name, kind\n4 4 1\n4 3 1.250\n", "3", "1, 2, 3,0 4,1.25")]
    public async Task Paths_FollowTheDirectionsThatTheFileDeclares(string text, string? weight, string distances)
    {
        await using var graph = await cluster.ReadAsync(text, new() { Weight = weight });

        Assert.Equal($"vertex,distance {distances} ", (await cluster.CsvAsync(graph.ShortestPaths("3"))).Replace('\n', ' '));
        Assert.Equal(text.Contains("% sym"), graph.Warnings.Any(warning => warning.Contains("--undirected")));
    }

    [LongTheory]
    [InlineData(Matrix + "array real general\n2 2\n1\n2\n3\n4\n", "'matrix array real general'")]
    [InlineData(Matrix + "coordinate real skew-symmetric\n2 2 1\n2 1 5\n", "general or symmetric")]
    [InlineData(Matrix + "coordinate pattern general\n1 2\n", "rows, columns and entries")]
    [InlineData(Matrix + "coordinate pattern general\n3 3 2\n1 2\n", "declares 2 entries, but has 1")]
    [InlineData(Matrix + "coordinate pattern general\n3 3 1\n0 2\n", "outside")]
    [InlineData(Matrix + "coordinate pattern general\n2000000000 2000000000 1\n1 2\n", "Cluster:Learning:MemoryBytes")]
    [InlineData("% bip unweighted\n0 0\n0 1\n", "integers from 1")]
    [InlineData("# id\tciting\tcited\n1\t2\t3\n", "Name the two")]
    public async Task File_ThatCannotBeReadAsDeclared_IsRefused(string text, string message) =>
        Assert.Contains(message, (await Assert.ThrowsAsync<GraphFailedException>(() => cluster.ReadAsync(text))).Message);

    [LongFact]
    public async Task Files_ThatDeclareDifferentKinds_AreRefused()
    {
        cluster.Folder.Write("kinds/out.a", "% sym unweighted\n1 2\n");
        cluster.Folder.Write("kinds/out.b", "% asym unweighted\n2 3\n");

        var error = await Assert.ThrowsAsync<GraphFailedException>(
            () => cluster.Graphs.ReadAsync(cluster.Folder.File("kinds"), null, Token));

        Assert.Contains("different kinds", error.Message);
    }

    [LongestFact]
    public async Task Files_OfManyParts_AgreeWithNetworkxAndScipy()
    {
        const string Script = """
            import json, os, random, sys, networkx as nx, scipy.io, scipy.sparse as sp
            os.chdir(sys.argv[1])
            random.seed(1)
            with open('list.txt', 'w', newline='') as file:
                for i in range(3000):
                    gap = lambda *more: random.choice([' ', '\t', ' \t' * 15, *more]) if i > 1100 else ' '
                    file.write(f"{gap('')}{i % 900 + 1}{gap()}{random.randint(1, 2000)}{gap()}{random.randint(1, 99)}")
                    file.write(random.choice(['\n', ' \r\n', ' # a, "b\n', '\n\n# 1 2 0\n']))
            graphs = {'list.txt': nx.read_weighted_edgelist('list.txt', nodetype=int, create_using=nx.MultiDiGraph)}
            square = sp.random(300, 300, 0.008, random_state=1) + sp.coo_matrix(([1.0] * 9, ([0] * 9, range(9))), (300, 300))
            for name, matrix in {'general': square, 'symmetric': square + square.T, 'wide': square[:100]}.items():
                scipy.io.mmwrite(f'{name}.mtx', matrix, symmetry=name.replace('wide', 'general'))
                read = scipy.io.mmread(f'{name}.mtx')
                rows, columns = read.shape
                g = nx.DiGraph(read) if rows == columns else nx.bipartite.from_biadjacency_matrix(read)
                graphs[f'{name}.mtx'] = nx.relabel_nodes(g, lambda v: v + 1 if v < rows else rows - v - 1)
            paths = {name: nx.single_source_dijkstra_path_length(g, 1) for name, g in graphs.items()}
            print(json.dumps({name: {'vertices': len(g), 'paths': paths[name]} for name, g in graphs.items()}))
            """;
        await Python.SkipWithoutAsync("networkx");

        foreach (var file in (await Python.RunAsync(Script, cluster.Folder.Path)).EnumerateObject())
        {
            await using var graph = await cluster.Graphs.ReadAsync(cluster.Folder.File(file.Name), new() { Weight = "3" }, Token);
            var (ours, theirs) = (await graph.ShortestPaths("1").TopAsync(9999, Token), file.Value.GetProperty("paths"));

            Assert.Equal(file.Value.GetProperty("vertices").GetInt64(), graph.Vertices);
            Assert.Equal(theirs.GetPropertyCount(), ours.Count);
            Assert.All(ours, path => Assert.Equal(theirs.GetProperty(path.Key).GetDouble(), path.Value, 1e-9));
        }
    }
}
