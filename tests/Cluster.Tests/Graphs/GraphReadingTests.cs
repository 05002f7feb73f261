using Cluster.Graphs;
using Cluster.Silo.Stores;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Tests.Graphs;

[Collection(nameof(GraphCluster))]
public sealed class GraphReadingTests(GraphCluster cluster)
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("src,dst,km\n1,2,1.5\n2,10,2\n", "km")]
    [InlineData("\uFEFFsep=;\r\nKM;To;From;day\r\n1,5; 2 ;\"1\";01/02/2024\r\n2;10;2;03/04/2024\r\n;;;\r\n", "km")]
    [InlineData(",source,target,km\n0,1,2.0,1.5\n1,2,10.0,2", "km")]
    [InlineData("1 2 1.5\n2 10 2\n", "3")]
    [InlineData("% asym posweighted\n% 2 3 3\n1 2 1.5 \n2 10 2 \n", "3")]
    [InlineData("# Roads\n1\t2\t1.5\n2\t10\t2\n", "3")]
    [InlineData("# Roads, 2024\n1,2,1.5\n2,10,2\n", "3")]
    [InlineData("# Roads, by Ann, in km\nsrc,dst,km\n1,2,1.5\n2,10,2\n", "km")]
    [InlineData("\"from\" \"to\" \"km\"\n\"1\" \"2\" 1.5\n\"2\" \"10\" 2\n", "km")]
    [InlineData("# Directed graph, from SNAP\n# Nodes: 3 Edges: 2\n# FromNodeId\tToNodeId\tkm\n1\t2\t1.5\n2\t10\t2\n", "km")]
    public async Task File_AsUsersSaveIt_GivesTheSameGraph(string text, string weight)
    {
        await using var graph = await cluster.ReadAsync(text, new() { Weight = weight });

        Assert.Empty(graph.Warnings);
        Assert.Equal("vertex,distance\n1,0\n2,1.5\n10,3.5\n", await cluster.CsvAsync(graph.ShortestPaths("1")));
    }

    [Theory]
    [InlineData("9007199254740993,-5\n9007199254740992,0", "-5,-5\n0,0\n9007199254740992,0\n9007199254740993,-5", null)]
    [InlineData("NA,ZA\n\"a,b\",Köln", "Köln,Köln\nNA,NA\nZA,NA\n\"a,b\",Köln", "'NA' is read as a vertex")]
    [InlineData("a,b\nsrc,dst", "a,a\nb,a", null)]
    [InlineData("a,b\nB,c", "B,B\na,a\nb,a\nc,B", "'B' and 'b' are different")]
    [InlineData("7,8\n007,9", "007,007\n7,7\n8,7\n9,007", "'007' is not")]
    [InlineData("1,2\n3,\n4,NULL", "1,1\n2,1\n3,3\n4,4", "missing in 2 of the rows, first in line 3")]
    public async Task Ids_OfAnyKind_StayApart(string rows, string components, string? warning)
    {
        await using var graph = await cluster.ReadAsync($"src,dst\n{rows}");

        Assert.Equal($"vertex,component\n{components}\n", await cluster.CsvAsync(graph.ConnectedComponents()));
        Assert.Equal(warning is null ? 0 : 1, graph.Warnings.Count);
        Assert.All(graph.Warnings, text => Assert.Contains(warning!, text));
    }

    [Theory]
    [InlineData("1,2", 2, 1)]
    [InlineData("2001,2002\n5,7", 4, 2)]
    [InlineData("9\n1 2\n2 3", 4, 2)]
    [InlineData("#a,b,,\nb,c,1,2\nc,d,1,3", 4, 3)]
    [InlineData("# roads, by Ann, 2024\na,b,1\nb,c,2", 3, 2)]
    [InlineData("from to\n\"a\" \"b\"\n\"b\" \"c\"", 3, 2)]
    public async Task FirstRow_LikeAHeaderOrATitle_IsKept(string text, long vertices, long edges)
    {
        await using var graph = await cluster.ReadAsync(text);

        Assert.Equal((vertices, edges), (graph.Vertices, graph.Edges));
    }

    [Fact]
    public async Task Ids_WithAStringInTheLastFile_AreAllStrings()
    {
        cluster.Folder.Write("mixed/1.csv", string.Join('\n', Enumerable.Range(0, 1500).Select(i => $"{i},{i + 1}").Prepend("src,dst")));
        cluster.Folder.Write("mixed/2.csv", "dst;src\nend;1500");

        await using var graph = await cluster.Graphs.ReadAsync(cluster.Folder.File("mixed"), null, Token);

        Assert.EndsWith("\n999,999\nend,1501\n", await cluster.CsvAsync(graph.ShortestPaths("0")));
    }

    [Theory]
    [InlineData("ada,bob\nbob,eve\n", null, "If the first row is an edge")]
    [InlineData("src,dst\n1,\n2,\n", null, "at least one edge")]
    [InlineData("src,dst\n1,2\n", "km", "no column 'km'")]
    [InlineData("src,dst,km\n1,2,3\n2,3,\n", "km", "The weight in line 3")]
    [InlineData("src,dst,km\n1,2,3\n2,3,inf\n", "km", "The weight in line 3")]
    [InlineData("src,dst,km\n1,2,far\n", "km", "cannot be the weight")]
    [InlineData("src,dst,km\n1,2,2024-01-31\n", "km", "cannot be the weight")]
    public async Task File_ThatIsNoGraph_IsRefusedAndLeavesNothing(string text, string? weight, string message)
    {
        var error = await Assert.ThrowsAsync<GraphFailedException>(() => cluster.ReadAsync(text, new() { Weight = weight }));

        Assert.Contains(message, error.Message);
        Assert.Empty(StoredFiles());
    }

    [LongFact]
    public async Task Vertices_BeyondTheMemory_AreRefused()
    {
        var rows = Enumerable.Range(0, 90).Select(i => $"a,{i}{new string('x', 100_000)}");

        var error = await Assert.ThrowsAsync<GraphFailedException>(() => cluster.ReadAsync(string.Join('\n', rows.Prepend("src,dst"))));

        Assert.Contains("16 MiB (Cluster:Learning:MemoryBytes", error.Message);
    }

    [Fact]
    public async Task StoredCopy_DisposedOrADayOld_IsDeleted()
    {
        var old = await cluster.ReadAsync("src,dst\n1,2");
        Array.ForEach(StoredFiles(), file => File.SetLastWriteTimeUtc(file, DateTime.UtcNow.AddHours(-25)));

        var disposed = await cluster.ReadAsync("src,dst\n1,2");
        await disposed.DisposeAsync();
        await cluster.Silos.Silos.Silos[0].ServiceProvider.GetRequiredService<TemporaryFiles>().SweepAsync(Token);

        Assert.Empty(StoredFiles());
        Assert.Contains("Read it again", (await Assert.ThrowsAsync<GraphFailedException>(() => old.PageRank().TopAsync(1, Token))).Message);
        await Assert.ThrowsAsync<ObjectDisposedException>(() => disposed.PageRank().TopAsync(1, Token));
    }

    private string[] StoredFiles() =>
        Array.FindAll(Directory.GetFiles(cluster.Store.Path, "*", SearchOption.AllDirectories), file => file.Contains("graphs"));
}
