using Cluster.Formats;
using Cluster.Graphs;
using Cluster.Learning.Running;
using Cluster.Learning.Training;

namespace Cluster.Silo.Graphs;

/// <summary>Drives the rounds that turn a table of edges into blocks in the main store. No silo holds all edges.</summary>
internal sealed class GraphLoader(LearningServices services, TrainingWorkers workers, CancellationToken cancellationToken)
{
    /// <summary>Limits the size of a round's results, which must fit in one array.</summary>
    public const long MaxVertexBytes = 512 << 20;

    /// <summary>Each block reads from each run, and scans all values. So a large graph gets larger blocks, not more.</summary>
    private const int MinBlocks = 24;
    private const int MaxBlocks = 256;

    /// <summary>Sorting a block of this many edges takes about 100 MB.</summary>
    private const int LargeBlockEdges = 4 << 20;

    public Task<ReadGraphResult> ReadAsync(ReadGraphTask task) => Task.Run(() => ReadAsync(task, null), cancellationToken);

    private static IEnumerable<string> WarningsOf(EdgeTable table, VertexTable vertices, EdgeRun[] runs, long incomplete)
    {
        if (runs.Select(run => run.Incomplete).OfType<string>().FirstOrDefault() is { } place)
            yield return $"A vertex is missing in {incomplete:N0} of the rows, first in {place}. These rows add no edge.";
        if (vertices.Strings is not { } ids)
            yield break;

        // Such a vertex would join all rows that lack one into a single component.
        if (Array.Find(ids, id => MissingValues.Contains(id)) is { } marker)
            yield return $"'{marker}' is read as a vertex. If it marks a missing one, say so (MissingValues; --missing).";
        var seen = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
        if (Array.Find(ids, id => !seen.Add(id)) is { } second && seen.TryGetValue(second, out var first))
            yield return $"'{first}' and '{second}' are different vertices. If case does not matter, use lower() in a query.";
        if (ids.Count(EdgeCollector.IsInteger) * 4L >= ids.Length && Array.Find(ids, id => !EdgeCollector.IsInteger(id)) is { } other)
            yield return $"Many IDs are integers, but '{other}' is not. All are read as strings, so 7, 07 and 7.0 are different vertices.";
    }

    private async Task<ReadGraphResult> ReadAsync(ReadGraphTask task, string? weightFault)
    {
        await new GraphFiles(Guid.Empty, services, cancellationToken).CheckWritableAsync();
        var table = await EdgeTable.FindAsync(task, services, workers, cancellationToken);
        var files = new GraphFiles(table.Source.Id, services, cancellationToken);
        try
        {
            return await StoreAsync(table, files, weightFault);
        }
        catch (Exception e)
        {
            await files.DeleteAsync("").ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var hasUnnamedWeights = table.Weight is not null && task.Options.Weight is null;
            if (e is not TableException || !hasUnnamedWeights)
                throw;

            // Only the algorithms that use these weights may fail for them. Any other fault occurs again.
            return await ReadAsync(task with { Options = task.Options with { Weight = "" } }, e.Message);
        }
    }

    private async Task<ReadGraphResult> StoreAsync(EdgeTable table, GraphFiles files, string? weightFault)
    {
        var source = table.Source;
        var weight = table.Weight is null
            ? null
            : table.DecideWeights((TableProfile)(await ComputeAsync(new ProfileWeightsWork(table), source.Parts.Length))!);
        var vertices = await FindVerticesAsync(table) ?? (await FindVerticesAsync(table = table with { HasStrings = true }))!;
        var stored = vertices.InDegrees.Sum();
        if (stored == 0)
            throw new TableException("No row has two vertices, and a graph needs at least one edge. Check the columns and the separator.");
        if (Array.FindIndex(vertices.InDegrees, degree => degree > EdgeTable.MaxTogether) is >= 0 and var hub)
            throw new TableException($"More than {EdgeTable.MaxTogether:N0} edges lead to '{vertices.IdOf(hub)}'. Merge repeated edges.");
        files.Write(GraphFiles.VerticesName, vertices);

        var wanted = Math.Max(stored / LargeBlockEdges, 4 * services.Hosts.Active.Count * services.Threads);
        var starts = vertices.Cut(Math.Max(EdgeTable.ChunkRows(services) / 4, stored / Math.Clamp(wanted, MinBlocks, MaxBlocks)));
        var runs = ((EdgeRuns)(await ComputeAsync(new WriteRunsWork(table, starts, weight), table.Chunks.Length))!).Runs;
        await ComputeAsync(new WriteBlocksWork(source.Id, starts, runs, weight is not null), starts.Length - 1);
        await files.DeleteAsync(GraphFiles.RunPrefix);

        var (edges, negative) = (runs.Sum(run => run.Edges), runs.Select(run => run.Negative).OfType<string>().FirstOrDefault());
        var inputs = Array.ConvertAll(source.Files, file => FilePrediction.RealName(file.File.Path));
        var layout = new GraphLayout(edges, starts.Length - 1, table.IsUndirected, weight is not null, negative, inputs, weightFault);
        files.Write(GraphFiles.LayoutName, layout);
        return new ReadGraphResult(
            source.Id, vertices.Count, edges, [.. source.Warnings, .. WarningsOf(table, vertices, runs, source.Rows - edges)]);
    }

    private async Task<VertexTable?> FindVerticesAsync(EdgeTable table)
    {
        var work = new FindVerticesWork(table, Math.Min(MaxVertexBytes, services.Options.MemoryBytes));
        var found = ((FoundVertices)(await ComputeAsync(work, table.Chunks.Length))!).Vertices;
        return table.Declared is { } declared ? declared.Complete(found, work.MaxBytes) : found;
    }

    private Task<Partial?> ComputeAsync(Work work, int units) =>
        workers.ComputeAsync(work, [.. Enumerable.Range(0, units)], units, cancellationToken);
}
