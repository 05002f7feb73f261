using Cluster.Silo.Tables;
using Cluster.Sql.Protocol;
using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Streams.Outputs;

/// <summary>
/// Merges the small files that streams add to a table, rewrites files with many deleted rows, and deletes expired files. No epoch waits.
/// </summary>
/// <remarks>A keyed sink gives <c>rewrite</c>, because its files are also written by DuckDB, and <c>turnOf</c> a table's name.</remarks>
internal sealed partial class TableUpkeep(
    TableMaintenance maintenance, TimeProvider time, ILogger logger, FileRewrite? rewrite = null,
    Func<string, SemaphoreSlim>? turnOf = null) : IAsyncDisposable
{
    private const long SmallBytes = 8 << 20;

    /// <summary>A file is rewritten when it has lost this share of its rows, so four rows are copied for each deleted one.</summary>
    private const double MaxDeletedShare = 0.2;

    /// <summary>Scattered changes make all files due at once. Small and expired files must not wait for a whole table.</summary>
    private const int RewritesPerRound = 4;

    private static readonly TimeSpan VacuumInterval = TimeSpan.FromHours(6);

    /// <summary>Shorter than the interval, so that a stream that often restarts or moves still deletes its files.</summary>
    private static readonly TimeSpan FirstVacuumDelay = TimeSpan.FromMinutes(10);

    private readonly CancellationTokenSource _stopping = new();
    private readonly Dictionary<string, long?> _replaced = [];
    private Task _merging = Task.CompletedTask;
    private Task _vacuuming = Task.CompletedTask;
    private long _vacuumed = time.GetTimestamp();
    private TimeSpan _vacuumDelay = FirstVacuumDelay;
    private long _mergedVersion;
    private long _deletedUpTo;

    /// <summary>Call it after each commit.</summary>
    public void Start(TableWrite write, TableSnapshot table)
    {
        if (_merging.IsCompleted && Math.Abs(table.Version - _mergedVersion) >= TableMaintenance.FilesPerMerge)
        {
            _mergedVersion = table.Version;
            _merging = RunAsync(write.Name, async token =>
            {
                if (rewrite is not null && write.IsManaged)
                    await DeleteReplacedAsync(table, token);

                var sparse = rewrite is null ? [] : SparseGroupsOf(table);
                var small = SmallGroupsAmong(table.Files.Except(sparse.SelectMany(group => group)));
                await maintenance.MergeAsync(
                    table, [.. small, .. sparse], rewrite ?? DataFileWriter.MergeAsync, turnOf?.Invoke(write.Name), token);
            });
        }

        if (_vacuuming.IsCompleted && time.GetElapsedTime(_vacuumed) >= _vacuumDelay)
        {
            _vacuumDelay = VacuumInterval;
            _vacuumed = time.GetTimestamp();
            _vacuuming = RunAsync(write.Name, token =>
                write.IsManaged ? maintenance.VacuumAsync(write.Name, null, token) : maintenance.DeleteMergedAsync(write.Name, token));
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await Task.WhenAll(_merging, _vacuuming);
        _stopping.Dispose();
    }

    /// <summary>Deletes files as their retention ends. With a short one, the log forgets them before the next vacuum.</summary>
    private async Task DeleteReplacedAsync(TableSnapshot table, CancellationToken cancellationToken)
    {
        var expired = (time.GetUtcNow() - Retention.OfFiles(table.State)).ToUnixTimeMilliseconds();
        foreach (var (path, removal) in table.State.Tombstones.Where(file => file.Value.DeletionTimestamp > _deletedUpTo))
            _replaced[path] = removal.DeletionTimestamp;

        var vectors = table.State.FindVectorNames();
        foreach (var (path, _) in _replaced.Where(file => file.Value <= expired).ToList())
        {
            var isOwn = TablePartitions.StemOf(path) is not null || DeletionVector.IsFile(path);
            if (isOwn && !table.State.Files.ContainsKey(path) && !vectors.Contains(path))
                await table.Store.DeleteAsync(table.Log.Root + path, cancellationToken);

            _replaced.Remove(path);
        }

        _deletedUpTo = expired;
    }

    private static bool IsAppended(TableFile file) =>
        file.Deleted is null && TablePartitions.StemOf(file.Path) == TablePartitions.StreamStem;

    /// <summary>An old file is rewritten for a single deleted row, so that the store does not keep that row for ever.</summary>
    private List<List<TableFile>> SparseGroupsOf(TableSnapshot table)
    {
        var old = (time.GetUtcNow() - Retention.Standard).ToUnixTimeMilliseconds();
        var due = table.Files.Where(file => file.Deleted is not null)
            .Where(file => DeletedShare(file) >= MaxDeletedShare || table.State.Files[file.Path].Add.ModificationTime < old);
        var groups = TableMaintenance.PackPartitions(due.OrderByDescending(DeletedShare), QueryOutput.DefaultFileBytes);
        return [.. groups.Take(RewritesPerRound)];

        static double? DeletedShare(TableFile file) => (double)file.Deleted!.Cardinality / file.Rows;
    }

    private IEnumerable<List<TableFile>> SmallGroupsAmong(IEnumerable<TableFile> files) =>
        TableMaintenance.SimilarGroups(files.Where(MayMerge), file => file.Rows ?? 1, QueryOutput.MaxFileBytes);

    private bool MayMerge(TableFile file) => file.Length < SmallBytes && (rewrite is not null || IsAppended(file));

    private async Task RunAsync(string table, Func<CancellationToken, Task> work)
    {
        try
        {
            await Task.Run(() => work(_stopping.Token));
        }
        catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
        {
            // The stream's next driver resumes the work.
        }
        catch (Exception e)
        {
            Failed(e, table);
        }
    }

    [LoggerMessage(LogLevel.Warning, "Compaction or vacuum of the table {Table} failed. The stream continues, and tries again later.")]
    private partial void Failed(Exception exception, string table);
}
