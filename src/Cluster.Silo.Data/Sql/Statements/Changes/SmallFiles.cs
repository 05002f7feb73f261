using Cluster.Formats;
using Cluster.Silo.Tables;
using Cluster.Sql;
using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Sql.Statements;

/// <summary>
/// Merges the files that small statements leave, because a query pays for each file. The statement that completes a group waits for its
/// merge. In the background, a merge could conflict with the same client's next statement.
/// </summary>
internal sealed partial class SmallFiles(
    TableStatements rows, TableMaintenance maintenance, DeltaTables tables, ILogger<SmallFiles> logger)
{
    /// <summary>Reading a larger file costs more than opening it.</summary>
    private const long SmallBytes = 1_000_000;

    private const long MaxMergedBytes = TableMaintenance.FilesPerMerge * SmallBytes;

    /// <summary>All files up to ten times this size count as similar.</summary>
    private const long TinyBytes = 10_000;

    /// <summary>Merges one group, and another for every five files that the statement has added.</summary>
    public async Task MergeAsync(CatalogEntry entry, int added, CancellationToken stop)
    {
        try
        {
            var table = await tables.ReadAsync(entry.Location!, null, stop).ConfigureAwait(false);
            var small = table.Files.Where(file => file.Length < SmallBytes);
            var groups = TableMaintenance.SimilarGroups(small, file => Math.Max(file.Length, TinyBytes), MaxMergedBytes)
                .Where(group => group.Count > 1).OrderByDescending(group => group.Count)
                .Take(1 + (2 * added / TableMaintenance.FilesPerMerge)).ToList();
            if (groups.Count > 0)
                await maintenance.MergeAsync(table, groups, RewriteAsync, turn: null, stop).ConfigureAwait(false);
        }
        catch (Exception e) when (e is SqlFailedException or TableException or IOException or UnauthorizedAccessException)
        {
            Failed(e, entry.Name);
        }
    }

    private Task<IReadOnlyList<TableFile>> RewriteAsync(TableSnapshot table, IReadOnlyList<TableFile> files, CancellationToken stop) =>
        rows.RewriteInOrderAsync(table, files, StatementAttempt.OfSilo(), stop);

    [LoggerMessage(LogLevel.Warning, "The small files of {Table} were not merged. The next statement tries again.")]
    private partial void Failed(Exception exception, string table);
}
