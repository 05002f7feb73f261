using Cluster.Data.Pipelines;
using Cluster.Learning.Protocol;

namespace Cluster.Graphs;

/// <summary>Deletes the stored copies of graphs. Clients also use its presence to detect that a silo supports graphs.</summary>
[Alias("Cluster.Graphs.IGraphFilesGrain")]
internal interface IGraphFilesGrain : IGrainWithIntegerKey
{
    const string Name = "graphfiles";

    [Alias("Delete"), Idempotent]
    Task DeleteAsync(Guid graph, CancellationToken cancellationToken);
}

/// <summary>Reads edges and stores them in blocks.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Graphs.ReadGraphTask")]
internal sealed record ReadGraphTask([property: Id(0)] string[] Paths, [property: Id(1)] GraphOptions Options) : LearningTask;

/// <summary>The result of a <see cref="ReadGraphTask"/>.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Graphs.ReadGraphResult")]
internal sealed record ReadGraphResult(
    [property: Id(0)] Guid Id, [property: Id(1)] int Vertices, [property: Id(2)] long Edges, [property: Id(3)] string[] Warnings)
    : LearningResult;

/// <summary>Runs an algorithm.</summary>
/// <param name="Graph">The stored graph.</param>
/// <param name="Algorithm">A <see cref="GraphAlgorithm"/> as JSON.</param>
/// <param name="Top">How many vertices to return.</param>
/// <param name="Output">The file for all vertices, or null.</param>
/// <param name="Format">An extension that selects the output format; null to use the file's own.</param>
/// <param name="EscapeFormulas">Whether IDs in a text file stay text in a spreadsheet.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Graphs.RunGraphTask")]
internal sealed record RunGraphTask(
    [property: Id(0)] Guid Graph, [property: Id(1)] string Algorithm, [property: Id(2)] int Top, [property: Id(3)] string? Output,
    [property: Id(4)] string? Format, [property: Id(5)] bool EscapeFormulas) : LearningTask, IOutputTask
{
    /// <summary>Names the temporary files of all drivers of this task.</summary>
    [Id(6)]
    public Guid Id { get; init; } = Guid.NewGuid();
}

/// <summary>A <see cref="GraphResult{T}"/> with the bits of its values.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Graphs.RunGraphResult")]
internal sealed record RunGraphResult(
    [property: Id(0)] string[] Vertices, [property: Id(1)] long[] Values, [property: Id(2)] long Count, [property: Id(3)] int Rounds,
    [property: Id(4)] bool HasConverged, [property: Id(5)] string[] Warnings) : LearningResult;

internal enum GraphAlgorithmKind
{
    PageRank,
    Components,
    Paths,
    Triangles,
    LongPregel,
    DoublePregel,
}

/// <summary>An algorithm with the arguments of its method in <see cref="Graph"/>.</summary>
internal sealed record GraphAlgorithm(GraphAlgorithmKind Kind)
{
    /// <summary>The names that Pregel functions may reference.</summary>
    public static PlanNames Names { get; } = PlanNames.Datasets with
    {
        Types = new Dictionary<string, Type>(PlanNames.Datasets.Types)
        {
            [typeof(Vertex).FullName!] = typeof(Vertex),
            [typeof(Edge<>).FullName!] = typeof(Edge<>),
        },
    };

    public int? Rounds { get; init; }

    public double Damping { get; init; }

    public bool Weighted { get; init; }

    public string? Source { get; init; }

    public Combine Combine { get; init; }

    public bool OnlyChanged { get; init; }

    /// <summary>A plan whose root holds Pregel's start, send and update.</summary>
    public PipelinePlan? Functions { get; init; }

    /// <summary>The upload or file that has their code.</summary>
    public string? Assembly { get; init; }
}
