using Cluster.Learning;

namespace Cluster.Graphs;

/// <summary>Describes how the rows of a table become the edges of a graph.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Graphs.GraphOptions")]
public sealed record GraphOptions
{
    /// <summary>
    /// Gets the column of the vertices where edges begin. The default is <c>source</c>, <c>src</c> or <c>from</c>, or the first column of
    /// a file without a header.
    /// </summary>
    [Id(0)]
    public string? From { get; init; }

    /// <summary>
    /// Gets the column of the vertices where edges end. The default is <c>target</c>, <c>dst</c> or <c>to</c>, or the second column of a
    /// file without a header.
    /// </summary>
    [Id(1)]
    public string? To { get; init; }

    /// <summary>
    /// Gets the column of the edges' weights. The default is <c>weight</c>. Without such a column, or with an empty name, every edge has
    /// the weight 1.
    /// </summary>
    [Id(2)]
    public string? Weight { get; init; }

    /// <summary>Gets whether each edge leads in both directions.</summary>
    [Id(3)]
    public bool Undirected { get; init; }

    /// <summary>Gets the format of the files. Options that are not set are detected.</summary>
    [Id(4)]
    public TableOptions Format { get; init; } = new();
}
