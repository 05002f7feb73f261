namespace Cluster.Graphs;

/// <summary>A vertex, as the <c>start</c> function of <see cref="Graph.Pregel"/> sees it.</summary>
/// <param name="Id">Its ID in the table of edges.</param>
/// <param name="Index">Its position in the order of IDs, from 0.</param>
/// <param name="OutDegree">The number of its outgoing edges.</param>
/// <param name="InDegree">The number of its incoming edges.</param>
public readonly record struct Vertex(string Id, long Index, long OutDegree, long InDegree);

/// <summary>An edge, as the <c>send</c> function of <see cref="Graph.Pregel"/> sees it.</summary>
/// <param name="FromValue">The value of the vertex where it begins.</param>
/// <param name="FromOutDegree">The number of that vertex's outgoing edges.</param>
/// <param name="Weight">Its weight; 1 in a graph without weights.</param>
public readonly record struct Edge<T>(T FromValue, long FromOutDegree, double Weight);

/// <summary>Specifies how the messages for a vertex are combined.</summary>
public enum Combine
{
    /// <summary>Their sum. An overflow of <c>long</c> fails the run.</summary>
    Sum,

    /// <summary>The smallest.</summary>
    Min,

    /// <summary>The largest.</summary>
    Max,
}
