using Cluster.Formats;
using Cluster.Learning.Running;
using Cluster.Learning.Training;

namespace Cluster.Silo.Graphs;

/// <summary>Work on the chunks of a table. A silo parses a chunk once, if it fits into the cache.</summary>
internal abstract record ChunkWork(EdgeTable Table) : Work
{
    protected EdgeRows? RowsOf(int chunk, TrainingMemory memory, CancellationToken cancellationToken) => memory.Services.Blocks.Get(
        new BlockKey(memory.Id, Table.HasStrings ? 1 : 0, chunk),
        () => Tuple.Create(Table.Read(chunk, Math.Min(GraphLoader.MaxVertexBytes, memory.Services.Options.MemoryBytes), cancellationToken)),
        read => read.Item1 is { } rows ? rows.Vertices.Bytes + 8L * rows.Count : 1).Item1;
}

/// <summary>Finds the vertices and their degrees.</summary>
internal sealed record FindVerticesWork(EdgeTable Table, long MaxBytes) : ChunkWork(Table)
{
    public override bool IsRelayed => true;

    public override Partial Compute(int unit, TrainingMemory memory, CancellationToken cancellationToken) =>
        FoundVertices.Of(RowsOf(unit, memory, cancellationToken)?.Vertices, MaxBytes);
}

/// <summary>The vertices of some chunks; null if they must be read as strings.</summary>
internal sealed record FoundVertices(VertexTable? Vertices, long MaxBytes) : Partial
{
    public static FoundVertices Of(VertexTable? vertices, long maxBytes) =>
        vertices?.Bytes > maxBytes ? throw TooMany(vertices.Count, maxBytes) : new(vertices, maxBytes);

    public static TableException TooMany(long count, long maxBytes) => new(
        $"The graph has {count:N0} vertices or more, which exceed the limit of {maxBytes >> 20:N0} MiB "
        + $"(Cluster:Learning:MemoryBytes, up to {GraphLoader.MaxVertexBytes >> 20} MiB). Filter the edges, or use integers as IDs.");

    public override Partial Merge(Partial other) =>
        Of(((FoundVertices)other).Vertices is { } more ? Vertices?.Union(more) : null, MaxBytes);
}

/// <summary>Detects the number format of the weights. A unit is a part.</summary>
internal sealed record ProfileWeightsWork(EdgeTable Table) : Work
{
    public override long Size => Table.Source.Size(1);

    public override Partial Compute(int unit, TrainingMemory memory, CancellationToken cancellationToken) => Table.ProfileWeights(unit);
}

/// <summary>Stores each chunk as a run: its edges with the graph's vertex numbers, grouped by block.</summary>
internal sealed record WriteRunsWork(EdgeTable Table, int[] Starts, SourceColumn? Weight) : ChunkWork(Table)
{
    /// <summary>Sums of such weights cannot overflow.</summary>
    private const double MaxWeight = 1e200;

    public override Partial Compute(int unit, TrainingMemory memory, CancellationToken cancellationToken)
    {
        var files = new GraphFiles(Table.Source.Id, memory.Services, cancellationToken);
        if (RowsOf(unit, memory, cancellationToken) is not { } rows
            || (files.Vertices.Find(rows.Vertices) is var numbers && Array.Exists(numbers, number => number < 0)))
        {
            throw new TableException("A file has changed while it was read. Read it again.");
        }
        var weights = Weight is null ? null : Table.ReadWeights(unit, Weight, cancellationToken);
        if (FindWeight(weight => double.IsNaN(weight) || Math.Abs(weight) > MaxWeight) is { } place)
            throw new TableException($"The weight in {place} is missing, or beyond 1e200. Correct it, or remove the row.");

        var (bytes, offsets) = rows.Group(numbers, Starts, weights, Table.IsUndirected);
        files.WriteBytes($"{GraphFiles.RunPrefix}{unit}", bytes);
        return new EdgeRuns([new EdgeRun(unit, offsets, rows.Edges, Find(row => !rows.IsEdge(row)), FindWeight(weight => weight < 0))]);

        string? FindWeight(Func<double, bool> test) => weights is null ? null : Find(row => test(weights[row]) && rows.IsEdge(row));

        string? Find(Func<int, bool> test) =>
            Enumerable.Range(0, rows.Count).Where(test).Select(row => Table.PlaceOf(unit, row)).FirstOrDefault();
    }
}

/// <summary>A stored run.</summary>
/// <param name="Chunk">Its number.</param>
/// <param name="Offsets">Where the edges of each block begin, and the end.</param>
/// <param name="Edges">How many rows are edges.</param>
/// <param name="Incomplete">The location of the first row that lacks a vertex, or null.</param>
/// <param name="Negative">Where the first negative weight is, or null.</param>
internal sealed record EdgeRun(int Chunk, int[] Offsets, int Edges, string? Incomplete, string? Negative);

internal sealed record EdgeRuns(EdgeRun[] Runs) : Partial
{
    public override Partial Merge(Partial other) => new EdgeRuns([.. Runs.Concat(((EdgeRuns)other).Runs).OrderBy(run => run.Chunk)]);
}

/// <summary>Gathers each block from all runs, sorts it and stores it.</summary>
internal sealed record WriteBlocksWork(Guid Graph, int[] Starts, EdgeRun[] Runs, bool HasWeights) : Work
{
    public override long Size => Runs.Sum(run => (long)run.Offsets[^1]);

    public override Partial? Compute(int unit, TrainingMemory memory, CancellationToken cancellationToken)
    {
        var files = new GraphFiles(Graph, memory.Services, cancellationToken);
        var (edges, filled) = (new byte[Runs.Sum(LengthOf)], 0);
        foreach (var run in Runs.Where(run => LengthOf(run) > 0))
        {
            files.ReadRange($"{GraphFiles.RunPrefix}{run.Chunk}", run.Offsets[unit], edges.AsSpan(filled, LengthOf(run)));
            filled += LengthOf(run);
        }
        files.Write(GraphFiles.BlockName(unit), EdgeBlock.Sort(Starts[unit], Starts[unit + 1] - Starts[unit], edges, HasWeights));
        return null;

        int LengthOf(EdgeRun run) => run.Offsets[unit + 1] - run.Offsets[unit];
    }
}
