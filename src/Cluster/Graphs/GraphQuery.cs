using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Cluster.Data.Pipelines;
using Cluster.Data.Uploads;
using Cluster.Learning;

namespace Cluster.Graphs;

/// <summary>An algorithm on a graph that gives each vertex a value. Each method runs it, and canceling the call stops it.</summary>
/// <typeparam name="T">The type of the values.</typeparam>
public sealed class GraphQuery<T>
    where T : struct
{
    private const int MaxTop = 100_000;

    private readonly Graph _graph;
    private readonly GraphAlgorithm _algorithm;
    private readonly IReadOnlyList<Assembly> _assemblies;

    internal GraphQuery(Graph graph, GraphAlgorithm algorithm, IReadOnlyList<Assembly>? assemblies = null) =>
        (_graph, _algorithm, _assemblies) = (graph, algorithm, assemblies ?? []);

    /// <summary>Returns up to 100,000 vertex IDs with their values. See <see cref="RunAsync"/>.</summary>
    public async Task<IReadOnlyList<KeyValuePair<string, T>>> TopAsync(int count, CancellationToken cancellationToken = default) =>
        (await ComputeAsync(count, null, null, escapeFormulas: false, null, cancellationToken).ConfigureAwait(false)).Top;

    /// <summary>Writes all vertices to a CSV file. See <see cref="RunAsync"/>.</summary>
    public Task<GraphResult<T>> WriteCsvAsync(string path, CancellationToken cancellationToken = default)
    {
        AmbientTransaction.ThrowIfInside(nameof(GraphQuery<>));
        ArgumentException.ThrowIfNullOrEmpty(path);
        return ComputeAsync(0, path, ".csv", escapeFormulas: false, null, cancellationToken);
    }

    /// <summary>Writes all vertices to a Parquet file. See <see cref="RunAsync"/>.</summary>
    public Task<GraphResult<T>> WriteParquetAsync(string path, CancellationToken cancellationToken = default)
    {
        AmbientTransaction.ThrowIfInside(nameof(GraphQuery<>));
        ArgumentException.ThrowIfNullOrEmpty(path);
        return ComputeAsync(0, path, ".parquet", escapeFormulas: false, null, cancellationToken);
    }

    /// <summary>Returns the top vertices and a summary, and optionally writes all vertices to a file, in the order of their IDs.</summary>
    /// <param name="top">How many vertices to return, at most 100,000. Equal values are in the order of their IDs.</param>
    /// <param name="output">A .csv, .tsv or .parquet file, as a store path or an absolute path. It is replaced atomically.</param>
    /// <param name="escapeFormulas">
    /// Whether IDs such as <c>=1+1</c> and <c>007</c> get a leading apostrophe in a text file, so that a spreadsheet keeps them as text.
    /// </param>
    /// <param name="progress">Receives the number of the current round.</param>
    /// <param name="cancellationToken">Stops the run.</param>
    /// <exception cref="GraphFailedException">The algorithm does not suit the graph, or the file cannot be written.</exception>
    /// <exception cref="ClusterUnreachableException">No silo responds.</exception>
    public Task<GraphResult<T>> RunAsync(
        int top = 10, string? output = null, bool escapeFormulas = false, IProgress<TrainingProgress>? progress = null,
        CancellationToken cancellationToken = default)
    {
        if (output is not null)
            AmbientTransaction.ThrowIfInside(nameof(GraphQuery<>));
        return ComputeAsync(top, output, null, escapeFormulas, progress, cancellationToken);
    }

    private async Task<GraphResult<T>> ComputeAsync(
        int top, string? output, string? format, bool escapeFormulas, IProgress<TrainingProgress>? progress,
        CancellationToken cancellationToken)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(top);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(top, MaxTop);
        var code = await new Uploader(_graph.Graphs.Grains).ShipAsync(_assemblies, cancellationToken).ConfigureAwait(false);
        var algorithm = JsonSerializer.Serialize(_algorithm with { Assembly = code.Assembly });
        var task = new RunGraphTask(_graph.Id, algorithm, top, output, format, escapeFormulas);
        try
        {
            var result = await _graph.Graphs.RunAsync<RunGraphResult>(task, progress, cancellationToken).ConfigureAwait(false);
            var values = result.Vertices.Zip(result.Values, (id, bits) => KeyValuePair.Create(id, Unsafe.BitCast<long, T>(bits)));
            return new GraphResult<T>([.. values], result.Count, result.Rounds, result.HasConverged) { Warnings = result.Warnings };
        }
        catch (GraphFailedException e) when (_assemblies.Count > 0)
        {
            throw new GraphFailedException(code.Explains(e) ? code.Explain(e) : Failures.WithLines(e.Message));
        }
    }
}

/// <summary>The summary of an algorithm's run.</summary>
/// <param name="Top">The IDs of the top vertices, with their values.</param>
/// <param name="Count">The number of components, of triangles, or of vertices that paths reach; otherwise of all vertices.</param>
/// <param name="Rounds">The number of rounds.</param>
/// <param name="HasConverged">False if the run stopped at the given number of rounds while values were still changing.</param>
public sealed record GraphResult<T>(IReadOnlyList<KeyValuePair<string, T>> Top, long Count, int Rounds, bool HasConverged)
{
    /// <summary>Gets warnings about the functions and the written file.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];
}
