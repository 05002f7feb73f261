using Cluster.Formats;
using Cluster.Graphs;
using Cluster.Learning;
using Cluster.Learning.Running;
using Cluster.Learning.Training;
using Cluster.Silo.Stores.Results;

namespace Cluster.Silo.Graphs;

/// <summary>Drives an algorithm on a stored graph. It reports progress on its grain's scheduler, and computes off it.</summary>
internal sealed class GraphDriver(
    Learner learner, TrainingWorkers workers, RunGraphTask task, Action<TrainingProgress> report, CancellationToken cancellationToken)
{
    /// <summary>A graph of up to this many chunks stays on the driver's silo, because distributing it costs more than it saves.</summary>
    private const int SmallChunks = 8;

    /// <summary>A round with fewer senders takes less time than waking the worker threads.</summary>
    private const int FewSenders = 256;

    private const int MaxSentBytes = 32 << 20;

    private static readonly TimeSpan Turn = TimeSpan.FromMilliseconds(100);

    /// <summary>A checkpoint copies all values, so the checkpoint interval grows with the number of vertices.</summary>
    private static readonly TimeSpan NotePausePerVertex = TimeSpan.FromMicroseconds(5);

    private readonly LearningServices _services = learner.Services;
    private readonly GraphFiles _files = new(task.Graph, learner.Services, cancellationToken);
    private readonly GraphAlgorithm _algorithm = GraphRun.Parse(task.Algorithm);

    public async Task<RunGraphResult> RunAsync()
    {
        var path = await _services.Outputs.CheckAsync(task.Output, cancellationToken);
        var format = path is null ? default : TableOutput.FormatOf(task.Format ?? path);
        var (layout, vertices) =
            await Task.Run(() => (_files.Read<GraphLayout>(GraphFiles.LayoutName), _files.Vertices), cancellationToken);
        if (path is not null && layout.Inputs.Contains(FilePrediction.RealName(path)))
            throw new TableException($"The output {task.Output} is among the inputs. Give it another name or another folder.");

        workers.Code = IsolatedGraphs.CodeOf(task);
        var run = new GraphRun(task.Graph, layout, task.Algorithm);
        var state = await (_algorithm.Kind switch
        {
            GraphAlgorithmKind.Components => Task.Run(() => FindComponentsAsync(run, vertices.Count), cancellationToken),
            GraphAlgorithmKind.Triangles => CountTrianglesAsync(run, vertices.Count),
            _ => IterateAsync(run),
        });
        var values = new VertexValues(_algorithm.Kind, vertices, state);
        var formulas = path is null ? 0 : await Task.Run(() => WriteAsync(values, path, format), cancellationToken);
        string[] warnings = formulas == 0
            ? []
            : [$"A spreadsheet may run {formulas:N0} of the output's cells as formulas. Escape them (escapeFormulas; --spreadsheet)."];
        return await Task.Run(() => values.Summarize(task.Top, warnings), cancellationToken);
    }

    // Returns how many cells a spreadsheet may run as formulas.
    private async Task<long> WriteAsync(VertexValues values, string path, TableFormat format)
    {
        var id = task.Id.ToString("N");
        if (!StorePaths.IsStorePath(path))
            LocalResultFile.DeleteTemporaries(path, id);
        await using var file = ResultFile.Create(path, id, Random.Shared.NextInt64(), _services.Stores.Stores, cancellationToken);
        var output = new TableOutput(format, file);

        // A spreadsheet would round an integer ID to 15 digits.
        foreach (var columns in values.Rows(idsAsStrings: task.EscapeFormulas && format != TableFormat.Parquet))
        {
            output.Append(TableOutput.Encode(format, columns, task.EscapeFormulas));
            cancellationToken.ThrowIfCancellationRequested();
        }
        output.Commit();
        return output.Formulas;
    }

    private async Task<VertexState> FindComponentsAsync(GraphRun run, int vertices)
    {
        var isHere = StaysHere(run);
        var units = UnitsOf(run, vertices, isHere);
        var forest = (ComponentForest)(await ComputeAsync(new ComponentsWork(run, vertices, units), units, isHere))!;
        return new([.. Enumerable.Range(0, vertices).Select(vertex => (long)forest.RootOf(vertex))], Rounds: 1, HasConverged: true);
    }

    private async Task<VertexState> CountTrianglesAsync(GraphRun run, int vertices)
    {
        if (TriangleIndex.BytesFor(vertices, run.Layout.Edges) is var bytes && bytes > _services.Options.MemoryBytes)
        {
            throw new TableException(
                $"To count triangles, each silo must hold the whole graph: {(bytes >> 20) + 1:N0} MiB. The limit is "
                + $"{_services.Options.MemoryBytes >> 20:N0} MiB. Raise Cluster:Learning:MemoryBytes, or filter the edges.");
        }

        var isHere = StaysHere(run);
        var units = UnitsOf(run, vertices, isHere);
        var triangles = (TriangleCounts)(await ComputeAsync(new TrianglesWork(run, units), units, isHere))!;
        return new(triangles.Counts, Rounds: 1, HasConverged: true);
    }

    private async Task<VertexState> IterateAsync(GraphRun run)
    {
        var program = await Task.Run(() => run.CreateProgram(_files, _services.Pregel), cancellationToken);
        using var culture = new CultureScope(program.Culture);
        var state = (learner.Journal.Find(0)?.Step as Trained<VertexState>)?.Model is { } resumed
            ? Copy(resumed)
            : await Task.Run(program.Start, cancellationToken);
        for (var noted = _services.Time.GetTimestamp(); !IsDone(state);)
        {
            if (_services.Time.GetElapsedTime(noted) > NotePausePerVertex * state.Values.Length)
            {
                await learner.Journal.ReplaceAsync(new NotedStep(0, state.Rounds, new Trained<VertexState>(Copy(state))));
                noted = _services.Time.GetTimestamp();
            }
            report(new TrainingProgress("passing messages", state.Rounds + 1));
            state = await Task.Run(() => TakeTurnAsync(run, program, state), cancellationToken);
        }
        return state;

        static VertexState Copy(VertexState state) => state with { Values = [.. state.Values] };
    }

    // Runs one distributed round, or as many local rounds as fit in one turn.
    private async Task<VertexState> TakeTurnAsync(GraphRun run, VertexProgram program, VertexState state)
    {
        var (began, isHere) = (_services.Time.GetTimestamp(), StaysHere(run));
        var blocks = new Lazy<EdgeBlock[]>(() => [.. _files.Blocks(0, run.Layout.Blocks)]);
        do
        {
            var senders = program.Send(state);
            var inboxes = IsSmall(run) && senders.Vertices?.Length < FewSenders
                ? blocks.Value.Select(block => program.Deliver(block, senders)).OfType<Inbox>()
                : ((Inboxes?)await DeliverAsync(run, senders, isHere))?.Blocks.OrderBy(inbox => inbox.First);
            state = program.Receive(state, inboxes ?? []);
        }
        while (isHere && !IsDone(state) && _services.Time.GetElapsedTime(began) < Turn);
        return state;
    }

    private async Task<Partial?> DeliverAsync(GraphRun run, Frontier senders, bool isHere)
    {
        if (isHere || senders.Bytes <= Math.Min(MaxSentBytes, _services.Messages.WholeBytes / 2))
            return await ComputeAsync(new DeliverWork(run, senders), run.Layout.Blocks, isHere);
        var name = $"values-{Guid.NewGuid():N}";
        _files.Write(name, senders);
        var inboxes = await ComputeAsync(new DeliverWork(run, null, name), run.Layout.Blocks, isHere);
        await _files.DeleteAsync(name);
        return inboxes;
    }

    private bool IsDone(VertexState state) => state.Rounds >= _algorithm.Rounds
        || (state.HasConverged && _algorithm is not { Kind: GraphAlgorithmKind.PageRank, Rounds: not null });

    private bool IsSmall(GraphRun run) => run.Layout.Edges * (run.Layout.IsUndirected ? 2 : 1)
        <= Math.Min(SmallChunks * EdgeTable.ChunkRows(_services), _services.Options.MemoryBytes / 32);

    private bool StaysHere(GraphRun run) => IsSmall(run) || _services.Hosts.Active.Count == 1;

    // Each unit allocates an array over all vertices, so the units per silo are capped at the edges per vertex.
    private int UnitsOf(GraphRun run, int vertices, bool isHere) =>
        (isHere ? 1 : _services.Hosts.Active.Count) * (int)Math.Clamp(run.Layout.Edges / vertices, 1, Environment.ProcessorCount);

    private Task<Partial?> ComputeAsync(Work work, int units, bool isHere) => isHere
        ? workers.ComputeHereAsync(work, [.. Enumerable.Range(0, units)], cancellationToken)
        : workers.ComputeAsync(work, [.. Enumerable.Range(0, units)], units, isDirect: true, cancellationToken);
}
