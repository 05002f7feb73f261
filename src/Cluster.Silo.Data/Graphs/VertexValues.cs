using Cluster.Graphs;
using Cluster.Learning.Running;
using Cluster.Learning.Training;
using Parquet.Schema;

namespace Cluster.Silo.Graphs;

/// <summary>Converts an algorithm's final values to the user-facing result.</summary>
internal sealed class VertexValues(GraphAlgorithmKind kind, VertexTable vertices, VertexState state)
{
    private const int RowsPerBatch = 1 << 16;

    private IEnumerable<int> All => Enumerable.Range(0, vertices.Count);

    public RunGraphResult Summarize(int top, string[] warnings)
    {
        var values = kind == GraphAlgorithmKind.Components ? Sizes() : state.Values;
        var listed = kind switch
        {
            GraphAlgorithmKind.Components => All.Where(vertex => values[vertex] > 0),
            GraphAlgorithmKind.Paths => All.Where(vertex => Distance(vertex) is not null),
            _ => All,
        };
        var best = kind switch
        {
            GraphAlgorithmKind.Paths => Largest(listed, top, vertex => -Number(vertex)),
            GraphAlgorithmKind.PageRank or GraphAlgorithmKind.DoublePregel => Largest(listed, top, Number),
            _ => Largest(listed, top, vertex => values[vertex]),
        };
        var count = kind == GraphAlgorithmKind.Triangles ? values.Sum() / 3 : listed.Count();
        return new(
            [.. best.Select(vertices.IdOf)], [.. best.Select(vertex => values[vertex])], count, state.Rounds, state.HasConverged, warnings);
    }

    /// <summary>The columns of the result file, some rows at a time.</summary>
    public IEnumerable<Cells[]> Rows(bool idsAsStrings) =>
        All.Chunk(RowsPerBatch).Select(rows => new[] { Ids("vertex", rows, idsAsStrings), Values(rows, idsAsStrings) });

    private static int[] Largest<T>(IEnumerable<int> listed, int top, Func<int, T> value)
    {
        var best = new PriorityQueue<int, (T, int)>();
        foreach (var vertex in listed)
        {
            if (best.Count < top)
                best.Enqueue(vertex, (value(vertex), -vertex));
            else
                best.EnqueueDequeue(vertex, (value(vertex), -vertex));
        }
        return [.. best.UnorderedItems.OrderByDescending(item => item.Priority).Select(item => item.Element)];
    }

    private static Cells<T> Column<T>(string name, IEnumerable<int> rows, Func<int, T?> value)
        where T : struct => new(new DataField(name, typeof(T), isNullable: true), [.. rows.Select(value)]);

    private Cells Values(int[] rows, bool idsAsStrings) => kind switch
    {
        GraphAlgorithmKind.PageRank => Cells.Of("rank", rows.Select(Number)),
        GraphAlgorithmKind.Components => Ids("component", rows.Select(vertex => (int)state.Values[vertex]), idsAsStrings),
        GraphAlgorithmKind.Paths => Column("distance", rows, Distance),
        GraphAlgorithmKind.Triangles => Column<long>("triangles", rows, vertex => state.Values[vertex]),
        GraphAlgorithmKind.LongPregel => Column<long>("value", rows, vertex => state.Values[vertex]),
        _ => Cells.Of("value", rows.Select(Number)),
    };

    private Cells Ids(string name, IEnumerable<int> rows, bool asStrings) => vertices.Integers is { } ids && !asStrings
        ? Column<long>(name, rows, vertex => ids[vertex])
        : Cells.Of(name, rows.Select(vertices.IdOf));

    private double Number(int vertex) => BitConverter.Int64BitsToDouble(state.Values[vertex]);

    private double? Distance(int vertex) => double.IsFinite(Number(vertex)) ? Number(vertex) : null;

    private long[] Sizes()
    {
        var sizes = new long[vertices.Count];
        foreach (var root in state.Values)
            sizes[root]++;
        return sizes;
    }
}
