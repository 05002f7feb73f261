using Cluster.Silo.Stores;

namespace Cluster.Silo.Tables;

/// <summary>A listing of a table's folder. Separates the table's files from unrelated ones.</summary>
internal sealed class TableFolder(DeltaLog log, IReadOnlyList<StoredFile> files)
{
    /// <summary>Whether the folder contains only uncommitted data files written by Cluster.</summary>
    public bool IsFree => files.All(file => TablePartitions.StemOf(PathOf(file)) is not null);

    public IEnumerable<StoredFile> LogFiles => files.Where(file => PathOf(file).StartsWith(DeltaLog.Folder, StringComparison.Ordinal));

    /// <summary>
    /// The Parquet files in the folder and in its partition folders, except for those of a table within it, and the deletion vectors.
    /// </summary>
    public IEnumerable<StoredFile> DataFiles
    {
        get
        {
            var innerTables = files.Select(file => PathOf(file).Split($"/{DeltaLog.Folder}"))
                .Where(parts => parts.Length > 1).Select(parts => $"{log.Root}{parts[0]}/").Distinct().ToList();
            return files.Where(file => (file.Key.EndsWith(".parquet", StringComparison.Ordinal) || DeletionVector.IsFile(PathOf(file)))
                && PathOf(file).Split('/') is [.. var folders, [not ('_' or '.'), ..]] && folders.All(folder => folder.Contains('='))
                && !innerTables.Exists(inner => file.Key.StartsWith(inner, StringComparison.Ordinal)));
        }
    }

    public static async Task<TableFolder> ListAsync(DeltaLog log, CancellationToken cancellationToken) =>
        new(log, await log.Store.ListAsync(log.Root, cancellationToken));

    public string PathOf(StoredFile file) => file.Key[log.Root.Length..];

    public Task DeleteAsync(IEnumerable<StoredFile> unwanted, CancellationToken cancellationToken) => Parallel.ForEachAsync(
        unwanted,
        new ParallelOptions { MaxDegreeOfParallelism = DeltaLog.Parallelism, CancellationToken = cancellationToken },
        async (file, token) => await log.Store.DeleteAsync(file.Key, token));
}
