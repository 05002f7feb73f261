using Cluster.Data.Pipelines;

namespace Cluster.Graphs;

/// <summary>
/// A graph that the silos have copied to the store <c>main</c>. It does not change, and is kept until it is disposed, or for a day. Its
/// algorithms are lazy: the methods of <see cref="GraphQuery{T}"/> run them. This type is thread-safe.
/// </summary>
public sealed class Graph : IAsyncDisposable
{
    private const double MaxDamping = 0.999;

    private readonly ReadGraphResult _stored;
    private bool _isDisposed;

    internal Graph(ClusterGraphs graphs, ReadGraphResult stored) => (Graphs, _stored) = (graphs, stored);

    /// <summary>Gets the number of vertices.</summary>
    public long Vertices => _stored.Vertices;

    /// <summary>Gets the number of edges, including loops and repeated edges. An undirected edge counts once.</summary>
    public long Edges => _stored.Edges;

    /// <summary>Gets warnings about how the rows were read.</summary>
    public IReadOnlyList<string> Warnings => _stored.Warnings;

    internal ClusterGraphs Graphs { get; }

    internal Guid Id => _isDisposed ? throw new ObjectDisposedException(nameof(Graph)) : _stored.Id;

    /// <summary>Ranks the vertices by PageRank. The ranks sum to 1, and the top results have the highest ranks.</summary>
    /// <param name="damping">The probability of following an edge instead of jumping to any vertex, from 0 to 0.999.</param>
    /// <param name="rounds">The exact number of rounds. By default, it runs until the errors of all ranks sum to less than 1e-9.</param>
    /// <param name="weighted">Whether a vertex divides its rank in proportion to the weights of its edges, instead of equally.</param>
    public GraphQuery<double> PageRank(double damping = 0.85, int? rounds = null, bool weighted = false)
    {
        if (damping is not (>= 0 and <= MaxDamping))
            throw new ArgumentOutOfRangeException(nameof(damping), damping, "The damping must be between 0 and 0.999.");
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(rounds ?? 1, nameof(rounds));
        return new(this, new(GraphAlgorithmKind.PageRank) { Damping = damping, Rounds = rounds, Weighted = weighted });
    }

    /// <summary>
    /// Finds the connected components, ignoring directions. Each is named by its smallest vertex ID. An output file lists each vertex's
    /// component, and the top results are the largest components with their sizes.
    /// </summary>
    public GraphQuery<long> ConnectedComponents() => new(this, new(GraphAlgorithmKind.Components));

    /// <summary>
    /// Computes the distance from a vertex to all others: the minimum sum of weights, which must not be negative. The top results are the
    /// nearest vertices. Unreachable vertices are omitted from them, and have a null distance in an output file.
    /// </summary>
    /// <param name="source">The vertex's ID, such as <c>"Lisbon"</c> or <c>"42"</c>.</param>
    public GraphQuery<double> ShortestPaths(string source)
    {
        ArgumentException.ThrowIfNullOrEmpty(source);
        return new(this, new(GraphAlgorithmKind.Paths) { Source = source });
    }

    /// <summary>Counts each vertex's triangles, ignoring directions, loops and repeated edges. Top results have the most.</summary>
    public GraphQuery<long> Triangles() => new(this, new(GraphAlgorithmKind.Triangles));

    /// <summary>
    /// Passes messages along the edges in rounds, until no value changes. The top results have the largest values. The functions are
    /// uploaded like those of a pipeline. They run on several threads and may be retried, so they must have no side effects.
    /// </summary>
    /// <typeparam name="T"><c>long</c> or <c>double</c>.</typeparam>
    /// <param name="start">Returns the initial value of a vertex.</param>
    /// <param name="send">Returns the message for the vertex where an edge ends, or null for none.</param>
    /// <param name="combine">How the messages for a vertex are combined.</param>
    /// <param name="update">Returns a vertex's new value from its value and that message. Without a message, the value stays.</param>
    /// <param name="mostRounds">The round limit. <see cref="GraphResult{T}.HasConverged"/> is false if it ended the run.</param>
    /// <param name="onlyChanged">Whether, after the first round, only vertices whose value has just changed send messages.</param>
    /// <exception cref="ArgumentException">A function uses something that cannot be sent to the silos.</exception>
    public GraphQuery<T> Pregel<T>(
        Func<Vertex, T> start, Func<Edge<T>, T?> send, Combine combine, Func<T, T, T> update, int mostRounds, bool onlyChanged = false)
        where T : struct
    {
        ArgumentNullException.ThrowIfNull(start);
        ArgumentNullException.ThrowIfNull(send);
        ArgumentNullException.ThrowIfNull(update);
        ArgumentOutOfRangeException.ThrowIfNegative(mostRounds);
        if (!Enum.IsDefined(combine))
            throw new ArgumentOutOfRangeException(nameof(combine), combine, "Messages are combined by Sum, Min or Max.");
        var kind = typeof(T) == typeof(long) ? GraphAlgorithmKind.LongPregel
            : typeof(T) == typeof(double) ? GraphAlgorithmKind.DoublePregel
            : throw new ArgumentException("The values have an unsupported type. Call Pregel<long> or Pregel<double>.", nameof(start));
        var writer = new PlanWriter(GraphAlgorithm.Names);
        var functions = writer.WriteFunctions(start, send, update);
        var algorithm =
            new GraphAlgorithm(kind) { Functions = functions, Combine = combine, Rounds = mostRounds, OnlyChanged = onlyChanged };
        return new(this, algorithm, writer.Assemblies);
    }

    /// <summary>Deletes the stored copy. If that fails, the silos delete it after a day.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isDisposed, true))
            return;
        await Graphs.Grains.GetGrain<IGraphFilesGrain>(0).DeleteAsync(_stored.Id, CancellationToken.None)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
