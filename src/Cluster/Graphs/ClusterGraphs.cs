using Cluster.Learning;
using Cluster.Learning.Protocol;
using Cluster.Shared;
using Cluster.Sql;

namespace Cluster.Graphs;

/// <summary>
/// Reads graphs from tables of edges, for PageRank, components, shortest paths, triangles and Pregel. It needs the store <c>main</c>.
/// <code>
/// await using var graph = await cluster.Graphs.ReadAsync("/data/links.csv");
/// var top = await graph.PageRank().TopAsync(10);
/// </code>
/// Results are bit-for-bit identical for any number of silos, even if some of them die.
/// </summary>
public sealed class ClusterGraphs
{
    internal ClusterGraphs(IGrainFactory grains) => Grains = grains;

    internal IGrainFactory Grains { get; }

    /// <summary>Reads a graph with an edge for each row. A row with only one vertex adds that vertex, and no edge.</summary>
    /// <param name="path">
    /// A CSV, Parquet, JSON or Excel file, a folder or a glob: a store path, or an absolute path that every silo can read.
    /// </param>
    /// <param name="options">The columns, and the format of the files.</param>
    /// <param name="cancellationToken">Cancels the read.</param>
    /// <exception cref="GraphFailedException">A file is missing or is not a table of edges, or the graph is too large.</exception>
    /// <exception cref="ClusterUnreachableException">No silo responds.</exception>
    public Task<Graph> ReadAsync(string path, GraphOptions? options = null, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(path);
        return ReadFilesAsync([path], options, cancellationToken);
    }

    /// <summary>Reads a graph from several paths whose files have the same columns. See <see cref="ReadAsync"/>.</summary>
    public Task<Graph> ReadFilesAsync(
        IReadOnlyList<string> paths, GraphOptions? options = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(paths);
        ArgumentOutOfRangeException.ThrowIfZero(paths.Count);
        return LoadAsync([.. paths], options, [], cancellationToken);
    }

    /// <summary>Reads a graph from the current rows of a SQL table or view. See <see cref="ReadQueryAsync"/>.</summary>
    public Task<Graph> ReadTableAsync(string name, GraphOptions? options = null, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        var query = SqlQuery.FromText($"FROM {DoubleQuotes.Around(name)}");
        return ReadQueryAsync(query, options, cancellationToken);
    }

    /// <summary>Reads a graph from the result of a query. See <see cref="ReadAsync"/>.</summary>
    /// <exception cref="SqlFailedException">The query failed, or its result cannot be stored.</exception>
    public async Task<Graph> ReadQueryAsync(SqlQuery query, GraphOptions? options = null, CancellationToken cancellationToken = default)
    {
        var rows = await new ClusterSql(Grains).ExportAsync(query, cancellationToken).ConfigureAwait(false);
        await using var disposal = rows.ConfigureAwait(false);
        return rows.Count > 0
            ? await LoadAsync([rows.Path], options, rows.Warnings, cancellationToken).ConfigureAwait(false)
            : throw new GraphFailedException("The table or query has no rows. A graph needs at least one edge.");
    }

    internal async Task<T> RunAsync<T>(LearningTask task, IProgress<TrainingProgress>? progress, CancellationToken cancellationToken)
        where T : LearningResult
    {
        try
        {
            return await new LearningWork(Grains).RunAsync<T>(task, progress, cancellationToken).ConfigureAwait(false);
        }
        catch (LearningFailedException e)
        {
            throw new GraphFailedException(e.Message);
        }
    }

    private async Task<Graph> LoadAsync(
        string[] paths, GraphOptions? options, IReadOnlyList<string> warnings, CancellationToken cancellationToken)
    {
        options ??= new GraphOptions();
        options.Format.Validate();
        var read = await RunAsync<ReadGraphResult>(new ReadGraphTask(paths, options), null, cancellationToken).ConfigureAwait(false);
        return new Graph(this, read with { Warnings = [.. warnings, .. read.Warnings] });
    }
}
