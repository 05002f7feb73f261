namespace Cluster.Learning.Training;

/// <summary>
/// The whole graph, undirected and without loops or duplicate edges. Vertices are ranked by descending degree, and each lists only its
/// earlier-ranked neighbors. This keeps lists short even around hubs, and finds each triangle once.
/// </summary>
internal sealed class TriangleIndex
{
    private readonly int[] _ranks;
    private readonly int[] _starts;
    private readonly int[] _neighbors;

    /// <param name="vertices">The graph's vertices.</param>
    /// <param name="blocks">All its blocks, which are read twice.</param>
    /// <param name="isUndirected">Whether they have each edge in both directions.</param>
    public TriangleIndex(VertexTable vertices, IEnumerable<EdgeBlock> blocks, bool isUndirected)
    {
        (_ranks, _starts) = (new int[vertices.Count], new int[vertices.Count + 1]);
        var order = Enumerable.Range(0, vertices.Count).OrderBy(vertex => -(long)vertices.InDegrees[vertex] - vertices.OutDegrees[vertex]);
        foreach (var (rank, vertex) in order.Index())
            _ranks[vertex] = rank;

        ForEachEdge((later, _) => _starts[later]++);
        for (var rank = 1; rank < _starts.Length; rank++)
            _starts[rank] += _starts[rank - 1];
        _neighbors = new int[_starts[^1]];
        ForEachEdge((later, earlier) => _neighbors[--_starts[later]] = earlier);
        RemoveRepeats();

        void ForEachEdge(Action<int, int> take)
        {
            foreach (var block in blocks)
            {
                for (var edge = 0; edge < block.From.Length; edge++)
                {
                    var (from, to) = (_ranks[block.From[edge]], _ranks[block.First + block.To[edge]]);
                    if (isUndirected ? from < to : from != to)
                        take(Math.Max(from, to), Math.Min(from, to));
                }
            }
        }
    }

    public static long BytesFor(int vertices, long edges) => 8L * vertices + 4 * edges;

    /// <summary>Counts one of several equal shares of the triangles.</summary>
    public TriangleCounts Count(int share, int shares, CancellationToken cancellationToken)
    {
        var (counts, marks) = (new long[_ranks.Length], new byte[_ranks.Length]);
        for (var last = share; last < _ranks.Length; last += shares)
        {
            cancellationToken.ThrowIfCancellationRequested();
            foreach (var neighbor in NeighborsOf(last))
                marks[neighbor] = 1;
            foreach (var middle in NeighborsOf(last))
            {
                long found = 0;
                foreach (var first in NeighborsOf(middle))
                {
                    // A branch here would often be mispredicted.
                    long mark = marks[first];
                    found += mark;
                    counts[first] += mark;
                }
                counts[middle] += found;
                counts[last] += found;
            }
            foreach (var neighbor in NeighborsOf(last))
                marks[neighbor] = 0;
        }
        return new TriangleCounts([.. _ranks.Select(rank => counts[rank])]);
    }

    private Span<int> NeighborsOf(int rank) => _neighbors.AsSpan(_starts[rank], _starts[rank + 1] - _starts[rank]);

    private void RemoveRepeats()
    {
        // Rank 0 lists no neighbors, so 0 can mean that a vertex has not been listed yet.
        var (listedBy, kept) = (new int[_ranks.Length], 0);
        for (var rank = 0; rank < _ranks.Length; rank++)
        {
            var neighbors = NeighborsOf(rank);
            _starts[rank] = kept;
            foreach (var neighbor in neighbors)
            {
                if (listedBy[neighbor] != rank)
                    (listedBy[neighbor], _neighbors[kept++]) = (rank, neighbor);
            }
        }
        _starts[^1] = kept;
    }
}

/// <summary>For each vertex, the number of triangles that it is a corner of.</summary>
internal sealed record TriangleCounts(long[] Counts) : Partial
{
    public override Partial Merge(Partial other)
    {
        var counts = ((TriangleCounts)other).Counts;
        for (var vertex = 0; vertex < counts.Length; vertex++)
            Counts[vertex] += counts[vertex];
        return this;
    }
}
