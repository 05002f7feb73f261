using System.Text;
using Cluster.Formats;

namespace Cluster.Learning.Training;

public sealed class VertexProgramTests
{
    [LongestTheory]
    [InlineData(100)]
    [InlineData(7_000)]
    [InlineData(int.MaxValue)]
    public void RanksAndPaths_InAnyBlocks_HaveTheSameBits(int edgesABlock)
    {
        var (vertices, blocks) = RandomGraph(edgesABlock);

        var hash = Bits.Hash(Run(new PageRankProgram(vertices, 0.85, blocks), blocks), Run(new PathsProgram(vertices.Count, 0), blocks));

        // The hash must be the same on every processor.
        Assert.Equal("2ADE72ACB237087D", hash[..16]);
    }

    // The graph has more vertices than fit in one block.
    private static (VertexTable, EdgeBlock[]) RandomGraph(int edgesABlock)
    {
        var random = new MersenneTwister(1);
        double[] weights = [.. Enumerable.Range(0, 100_000).Select(_ => random.NextBelow(1000) / 7.0)];
        var edges = new EdgeCollector(weights.Length, hasStrings: false, new CsvSettings());
        for (var end = 0; end < 2 * weights.Length; end++)
            Assert.True(edges.TryAdd(Encoding.UTF8.GetBytes($"{(end % 1000 == 0 ? 0 : random.NextBelow(75_000))}")));
        var rows = edges.Complete(isUndirected: true);
        var starts = rows.Vertices.Cut(edgesABlock);
        var (bytes, offsets) = rows.Group(rows.Vertices.Find(rows.Vertices), starts, weights, isUndirected: true);
        var blocks = starts[..^1].Select((first, i) =>
            EdgeBlock.Sort(first, starts[i + 1] - first, bytes.AsSpan(offsets[i]..offsets[i + 1]), hasWeights: true));
        return (rows.Vertices, [.. blocks]);
    }

    private static IEnumerable<double> Run(VertexProgram program, EdgeBlock[] blocks)
    {
        var state = program.Start();
        while (!state.HasConverged)
        {
            var senders = program.Send(state);
            state = program.Receive(state, [.. blocks.Select(block => program.Deliver(block, senders)).OfType<Inbox>()]);
        }
        return state.Values.Select(BitConverter.Int64BitsToDouble);
    }
}
