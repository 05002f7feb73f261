using System.Diagnostics;
using System.Text.Json;
using Cluster.Formats;
using Cluster.Graphs;
using Cluster.Learning.Running;
using Cluster.Learning.Training;

namespace Cluster.Silo.Graphs;

/// <summary>An algorithm on a stored graph. Each silo receives it once.</summary>
/// <param name="Graph">The graph's ID.</param>
/// <param name="Layout">Its layout.</param>
/// <param name="Algorithm">A <see cref="GraphAlgorithm"/> as JSON.</param>
internal sealed record GraphRun(Guid Graph, GraphLayout Layout, string Algorithm) : IKept
{
    public static GraphAlgorithm Parse(string algorithm) => JsonSerializer.Deserialize<GraphAlgorithm>(algorithm)!;

    /// <exception cref="TableException">The algorithm does not suit the graph.</exception>
    public VertexProgram CreateProgram(GraphFiles files, PregelCode code)
    {
        var (algorithm, vertices) = (Parse(Algorithm), files.Vertices);
        if (Layout.WeightFault is { } fault && (algorithm.Weighted || algorithm.Kind != GraphAlgorithmKind.PageRank))
            throw new TableException($"{fault} To ignore the weights, give an empty name (GraphOptions.Weight, --weight).");
        if (algorithm.Weighted && !Layout.HasWeights)
            throw new TableException("The graph has no weights. Read it with GraphOptions.Weight.");
        if (Layout.Negative is { } place && (algorithm.Weighted || algorithm.Kind == GraphAlgorithmKind.Paths))
            throw new TableException($"The weight in {place} is negative. This algorithm needs weights of 0 or more.");
        return algorithm.Kind switch
        {
            GraphAlgorithmKind.PageRank =>
                new PageRankProgram(vertices, algorithm.Damping, algorithm.Weighted ? files.Blocks(0, Layout.Blocks) : null),
            GraphAlgorithmKind.Paths => vertices.Find(algorithm.Source!) is >= 0 and var source
                ? new PathsProgram(vertices.Count, source)
                : throw new TableException(
                    $"The graph has no vertex '{algorithm.Source}'. Give an exact ID, such as '{vertices.IdOf(0)}'."),
            GraphAlgorithmKind.LongPregel or GraphAlgorithmKind.DoublePregel => code.Load(algorithm, vertices),
            _ => throw new UnreachableException(),
        };
    }
}

/// <summary>Work on the blocks of a graph.</summary>
internal abstract record GraphWork(GraphRun Run) : Work
{
    public sealed override bool IsRelayed => true;

    public sealed override Partial? Compute(int unit, TrainingMemory memory, CancellationToken cancellationToken) => Compute(
        unit, new GraphFiles(Run.Graph, memory.Services, cancellationToken), memory, cancellationToken);

    /// <summary>Caches a value for all units on a silo until they request another version. Failures are not cached.</summary>
    protected static T Share<T>(TrainingMemory memory, Func<T> create, string version = "")
    {
        var shared = (Shared<T>)memory.Local(typeof(Shared<T>));
        lock (shared.Gate)
        {
            if (shared.Version != version)
                (shared.Value, shared.Version) = (create(), version);
            return shared.Value!;
        }
    }

    protected abstract Partial? Compute(int unit, GraphFiles files, TrainingMemory memory, CancellationToken cancellationToken);

    private sealed class Shared<T>
    {
        public Lock Gate { get; } = new();

        public string? Version { get; set; }

        public T? Value { get; set; }
    }
}

/// <summary>One round of a <see cref="VertexProgram"/>. A unit is a block.</summary>
/// <param name="Run">The algorithm.</param>
/// <param name="Senders">The values; null if they are too large for a message.</param>
/// <param name="File">The file in the graph's folder that holds the values in that case.</param>
internal sealed record DeliverWork(GraphRun Run, Frontier? Senders, string? File = null) : GraphWork(Run)
{
    /// <summary>A third of the blocks' bytes, because each silo also receives the values of all vertices.</summary>
    public override long Size => Run.Layout.Edges * (Run.Layout.IsUndirected ? 2 : 1) * (Run.Layout.HasWeights ? 5 : 2);

    protected override Partial? Compute(int unit, GraphFiles files, TrainingMemory memory, CancellationToken cancellationToken)
    {
        var program = Share(memory, () => Run.CreateProgram(files, memory.Services.Pregel));
        var senders = Senders ?? Share(memory, () => files.Read<Frontier>(File!), File!);
        using var culture = new CultureScope(program.Culture);
        return program.Deliver(files.Block(unit), senders) is { } inbox ? new Inboxes([inbox]) : null;
    }
}

/// <summary>Finds components. A unit is a range of blocks, because its result has a number for every vertex.</summary>
internal sealed record ComponentsWork(GraphRun Run, int Vertices, int Units) : GraphWork(Run)
{
    protected override Partial Compute(int unit, GraphFiles files, TrainingMemory memory, CancellationToken cancellationToken) =>
        ComponentForest.Of(Vertices, files.Blocks(unit * Run.Layout.Blocks / Units, (unit + 1) * Run.Layout.Blocks / Units));
}

/// <summary>Counts triangles. Each silo holds the whole graph, and a unit is a share of the vertices.</summary>
internal sealed record TrianglesWork(GraphRun Run, int Units) : GraphWork(Run)
{
    protected override Partial Compute(int unit, GraphFiles files, TrainingMemory memory, CancellationToken cancellationToken) =>
        Share(memory, () => new TriangleIndex(files.Vertices, files.Blocks(0, Run.Layout.Blocks), Run.Layout.IsUndirected))
            .Count(unit, Units, cancellationToken);
}
