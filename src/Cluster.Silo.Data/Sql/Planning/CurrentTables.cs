using System.Diagnostics;
using System.IO.Hashing;
using System.Text;
using System.Text.Json;
using Cluster.Formats;
using Cluster.Silo.Files;
using Cluster.Silo.Sql.Inputs;
using Cluster.Silo.Sql.Workers;
using Cluster.Sql;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Planning;

/// <summary>Copies of joined tables.</summary>
/// <param name="Tables">The copies.</param>
/// <param name="Stamp">A hash of the versions that they were made from, which is the same on all silos. Null for stored copies.</param>
internal sealed record TableCopies(IReadOnlyList<JoinedTable> Tables, long? Stamp = null);

/// <summary>Keeps a silo's copies of the tables and files that a stream joins up to date.</summary>
/// <param name="stored">The copies that the stream stored. Those without their query stay as they are.</param>
/// <param name="folder">The folder of relative paths.</param>
/// <param name="types">Checks the query again when a column gets another source type.</param>
/// <param name="workers">The workers.</param>
/// <param name="newBinder">Creates a binder.</param>
internal sealed class CurrentTables(
    IReadOnlyList<JoinedTable> stored, string folder, TypeWatch types, QueryWorkers workers, Func<QueryBinder> newBinder)
{
    /// <summary>How often a stream without events looks at its tables.</summary>
    private static readonly TimeSpan IdlePeriod = TimeSpan.FromSeconds(2);

    private readonly Dictionary<string, WorkerFrame> _names = [];
    private readonly Lock _lock = new();
    private Task<TableCopies> _running = Task.FromResult(new TableCopies(stored));
    private Task<TableCopies>? _next;
    private long _updatedAt;

    /// <summary>The result of the last update that succeeded.</summary>
    public TableCopies Last { get; private set; } = new(stored);

    /// <summary>Returns copies that have every change that was committed before the call. Concurrent callers share an update.</summary>
    /// <exception cref="ClusterException">A table is gone, is too large, or has other columns.</exception>
    public Task<TableCopies> UpdateAsync(CancellationToken cancellationToken)
    {
        if (stored.All(table => table.Query.Length == 0))
            return _running;

        // An update that is running may have looked at the tables before this call. A caller that leaves must not cancel it for others.
        lock (_lock)
            return (_next ??= Task.Run(RunNextAsync, CancellationToken.None)).WaitAsync(cancellationToken);
    }

    /// <summary>Updates the copies, unless an update has just succeeded.</summary>
    /// <inheritdoc cref="UpdateAsync" path="/exception"/>
    public Task UpdateIfDueAsync(CancellationToken cancellationToken) =>
        Stopwatch.GetElapsedTime(_updatedAt) > IdlePeriod ? UpdateAsync(cancellationToken) : Task.CompletedTask;

    /// <summary>Returns the stamp of the current tables, or null while they cannot be read.</summary>
    public async Task<long?> TryUpdateAsync(CancellationToken cancellationToken)
    {
        try
        {
            return (await UpdateAsync(cancellationToken).ConfigureAwait(false)).Stamp;
        }
        catch (ClusterException)
        {
            // Failed epochs would end the stream. The next read of the source reports the error.
            return null;
        }
    }

    private async Task<TableCopies> RunNextAsync()
    {
        await ((Task)_running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_lock)
            (_running, _next) = (_next!, null);

        try
        {
            Last = await CopyIfChangedAsync().ConfigureAwait(false);
            _updatedAt = Stopwatch.GetTimestamp();
            return Last;
        }
        catch (Exception e) when (e is TableException or InputException or IOException)
        {
            var origins = string.Join(", ", stored.SelectMany(table => table.Origins).Distinct());
            throw new ClusterException($"The stream cannot join the current rows of {origins}. {e.Message}");
        }
    }

    private async Task<TableCopies> CopyIfChangedAsync()
    {
        // The stamp is taken first, so a change during the copy causes another one.
        var hash = new XxHash3();
        foreach (var table in stored)
            await StampAsync(table.Query, hash).ConfigureAwait(false);

        var stamp = (long)hash.GetCurrentHashAsUInt64();
        if (stamp == Last.Stamp)
            return Last;

        var session = new PlanningSession(workers, newBinder, folder, CancellationToken.None);
        return new(await new JoinedTables(session).CopyAgainAsync(stored, types).ConfigureAwait(false), stamp);
    }

    /// <summary>Hashes the text of a query's views, the files of its tables, and the versions of its other files.</summary>
    private async Task StampAsync(string query, XxHash3 hash)
    {
        var bound = (await newBinder().BindAsync(Question(query), await NamesAsync(query).ConfigureAwait(false), CancellationToken.None)
            .ConfigureAwait(false)).Question;
        var names = JsonSerializer.Deserialize<QueryNames>((await NamesAsync(bound.Text).ConfigureAwait(false)).Content)!;
        var files = names.Names.SelectMany(name => name.Paths).Where(Path.IsPathFullyQualified)
            .SelectMany(path => InputListing.List(path, GlobOptions.None, CancellationToken.None));
        hash.Append(JsonSerializer.SerializeToUtf8Bytes(files.Select(file => $"{file.Path} {file.Length} {file.ModifiedTicks}")));
        hash.Append(Encoding.UTF8.GetBytes(bound.Text));
        hash.Append((bound.Inputs ?? new()).ToBytes());
    }

    private async Task<WorkerFrame> NamesAsync(string query)
    {
        if (_names.TryGetValue(query, out var known))
            return known;

        var names = await workers.AskAsync(Question(query), request => request with { OnlyNames = true }, CancellationToken.None)
            .ConfigureAwait(false);

        // The text of a bound query changes with its views and with the versions of their tables.
        if (_names.Count > 2 * stored.Count)
            _names.Clear();

        return _names[query] = names.Kind == WorkerFrameKind.Names
            ? names
            : throw new TableException(Encoding.UTF8.GetString(names.Content));
    }

    private SqlQuestion Question(string text) => new(text, new byte[sizeof(int)], folder, int.MaxValue);
}
