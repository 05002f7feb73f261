using Cluster.Formats;
using Cluster.Silo.Stores;

namespace Cluster.Silo.Tables;

/// <summary>
/// Copies the rows of files of one partition to fewer files, and uploads those. If the table writes deletion vectors, keeps their order.
/// </summary>
internal delegate Task<IReadOnlyList<TableFile>> FileRewrite(
    TableSnapshot table, IReadOnlyList<TableFile> files, CancellationToken cancellationToken);

/// <summary>Compaction and vacuum. Both can run concurrently with writers, and neither changes the rows of the newest version.</summary>
internal sealed class TableMaintenance(TableCatalog catalog, DeltaTables tables, TimeProvider time)
{
    /// <summary>This many files of a similar size are merged, so a row is copied once for each power of ten.</summary>
    public const int FilesPerMerge = 10;

    private const long SmallBytes = 32 << 20;
    private const long BytesPerGroup = 128 << 20;
    private const int FilesPerGroup = 1000;
    private const int MaxPurges = 10;

    /// <summary>Deletes the files that no version within the retention needs, and expired commits.</summary>
    /// <param name="name">The table.</param>
    /// <param name="retention">How long removed files are kept. The default and maximum is the table's setting, or 7 days.</param>
    /// <param name="cancellationToken">Stops deleting.</param>
    /// <returns>What was deleted, how many data files remain that the log does not list, and a warning or null.</returns>
    public async Task<(int Files, long Bytes, int Unlisted, string? Warning)> VacuumAsync(
        string name, TimeSpan? retention, CancellationToken cancellationToken)
    {
        var now = time.GetUtcNow();
        var (log, folder, state) = await ListAsync(name, cancellationToken);
        var longest = Retention.OfFiles(state);
        if (retention < TimeSpan.Zero || retention > longest)
        {
            throw new TableException(
                $"The table {name} remembers removed files for {longest.TotalHours:0} hours ({Retention.FilesSetting}). "
                + "Give a retention between 0 and that.");
        }

        var removedBy = (now - (retention ?? longest)).ToUnixTimeMilliseconds();
        var writtenBy = now - AtLeastStandard(longest) - Retention.ShortLife;
        var (knownNames, vectors) = (NamesIn(state), state.FindVectorNames());
        var (erased, last) = retention is null
            ? ([], -1)
            : await log.FindErasableAsync([.. folder.LogFiles], state, removedBy, state.Version, cancellationToken);
        var unused = folder.DataFiles.ExceptBy(vectors, folder.PathOf)
            .Where(file => IsExpired(file) || erased.Contains(folder.PathOf(file))).ToList();
        var unlisted = folder.DataFiles.Except(unused)
            .Count(file => !knownNames.Contains(Path.GetFileName(file.Key)) && !DeletionVector.IsFile(folder.PathOf(file)));
        await folder.DeleteAsync(unused, cancellationToken);

        // Rewriting the log needs room, which a full disk has only now.
        var warning = await log.EraseAsync([.. folder.LogFiles], state, erased, last, cancellationToken);

        // Without a checkpoint, the commits that describe deleted rows would stay until the 100th version.
        var (logFiles, expiry) = (folder.LogFiles, now - AtLeastStandard(Retention.OfLog(state)));
        if (await log.FindExpiredDeletionAsync(logFiles, expiry, cancellationToken) is { } deletion)
        {
            await tables.CheckpointAsync(await tables.ReadAsync(log.Location, deletion, cancellationToken), cancellationToken);
            logFiles = await log.Store.ListAsync(log.Root + DeltaLog.Folder, cancellationToken);
        }

        foreach (var file in log.ExpiredAmong(logFiles, expiry))
        {
            await log.Store.DeleteAsync(file.Key, cancellationToken);
            unused.Add(file);
        }

        if (retention is null)
            warning = await log.EraseOldestAsync(logFiles.Except(unused), state, expiry, removedBy, cancellationToken);

        return (unused.Count, unused.Sum(file => file.Length), unlisted, warning);

        bool IsExpired(StoredFile file) => state.Tombstones.GetValueOrDefault(folder.PathOf(file))?.DeletionTimestamp is { } removed
            ? removed <= removedBy
            : !knownNames.Contains(Path.GetFileName(file.Key)) && file.Modified < writtenBy;
    }

    /// <summary>
    /// Deletes the expired files of streams that have no tombstone, and that another engine's vacuum may therefore never find. The
    /// table's owner has not asked for a vacuum, so the log's retention must be over too.
    /// </summary>
    public async Task DeleteMergedAsync(string name, CancellationToken cancellationToken)
    {
        var now = time.GetUtcNow();
        var (_, folder, state) = await ListAsync(name, cancellationToken);
        var writtenBy = now - AtLeastStandard(Retention.OfFiles(state), Retention.OfLog(state)) - Retention.ShortLife;
        var knownNames = NamesIn(state);
        await folder.DeleteAsync(
            folder.DataFiles.Where(file => file.Modified < writtenBy && !knownNames.Contains(Path.GetFileName(file.Key))
                && TablePartitions.StemOf(folder.PathOf(file)) == TablePartitions.StreamStem),
            cancellationToken);
    }

    /// <summary>Merges the small files of each partition, in one commit.</summary>
    public async Task<(int Removed, int Added)> CompactAsync(string name, FileRewrite rewrite, CancellationToken cancellationToken)
    {
        var table = await ReadWritableAsync(name, cancellationToken);
        var groups = PackPartitions(table.Files.Where(file => file.Length < SmallBytes), BytesPerGroup)
            .Where(group => group.Count > 1).ToList();
        var (removed, added) = await MergeAsync(table, groups, rewrite, turn: null, cancellationToken);
        return groups.Count == 0 || removed > 0
            ? (removed, added.Count)
            : throw new TableException($"Another writer merged or removed the small files of {name} meanwhile. Run the compaction again.");
    }

    /// <summary>Rewrites groups of files and commits them. Skips a group if another writer has removed one of its files.</summary>
    /// <remarks>Holds <c>turn</c>, if there is one, while it commits.</remarks>
    public async Task<(int Removed, IReadOnlyList<TableFile> Added)> MergeAsync(
        TableSnapshot table, IEnumerable<IReadOnlyList<TableFile>> groups, FileRewrite rewrite, SemaphoreSlim? turn,
        CancellationToken cancellationToken)
    {
        var began = time.GetUtcNow();
        var merges = new List<FileMerge>();
        foreach (var group in groups)
        {
            var written = await rewrite(table, group, cancellationToken);
            if (group.All(file => file.Rows is not null) && group.Sum(file => file.LiveRows) != written.Sum(file => file.Rows))
            {
                throw new TableException(
                    $"{table.Location}/{group[0].Path} or a file beside it has other rows than the log says. Nothing was compacted.");
            }

            merges.Add(new(table, group, written));
        }

        var (removed, added) = (new List<TableFile>(), new List<TableFile>());
        await (turn?.WaitAsync(cancellationToken) ?? Task.CompletedTask);
        try
        {
            await tables.CommitAsync(table.Log, PlanAsync, cancellationToken);
        }
        finally
        {
            turn?.Release();
        }

        await table.TryDeleteAsync(merges.SelectMany(merge => merge.New).ExceptBy(added.Select(file => file.Path), file => file.Path));
        return (removed.Count, added);

        async ValueTask<IReadOnlyList<LogAction>?> PlanAsync(TableSnapshot? newest)
        {
            // Another writer has taken the version for which these vectors were made.
            await table.TryDeleteAsync(TableFile.VectorsOf(added));
            (removed, added) = ([], []);
            var now = time.GetUtcNow();
            if (newest is null || !newest.Schema.IsSameAs(table.Schema) || now - began > Retention.MaxWriteDuration)
                return null;

            foreach (var merge in merges)
            {
                if (await merge.TryAdaptAsync(newest, cancellationToken) is not { } files)
                    continue;

                removed.AddRange(merge.Old);
                added.AddRange(files);
            }

            return removed.Count == 0 ? null :
            [
                LogAction.Describing("OPTIMIZE", 0, isBlindAppend: false, now),
                .. removed.Select(file => LogAction.Removing(newest.State.Files[file.Path].Add, changesData: false, now)),
                .. added.Select(file => LogAction.Adding(file, changesData: false, now)),
            ];
        }
    }

    /// <summary>Rewrites files until none holds a row that was deleted before the call, as far as other writers allow.</summary>
    public async Task<(int Rewritten, bool IsComplete)> PurgeAsync(string name, FileRewrite rewrite, CancellationToken cancellationToken)
    {
        var (clean, rewritten, isComplete) = (new HashSet<string>(), 0, false);
        for (var round = 0; round < MaxPurges && !isComplete; round++)
        {
            var table = await ReadWritableAsync(name, cancellationToken);
            clean.UnionWith(table.Files.Where(file => file.Deleted is null).Select(file => file.Path));
            var marked = table.Files.Where(file => !clean.Contains(file.Path)).ToList();
            if (table.State.HasStagedFiles)
                return (rewritten, marked.Count == 0);

            // A stream merges the small files soon, so they come first. The files that it makes of them need another round.
            isComplete = true;
            foreach (var group in PackPartitions(marked.OrderBy(file => file.Length), BytesPerGroup / 2))
            {
                table = await tables.ReadAsync(table.Location, null, cancellationToken);
                var present = table.Files.IntersectBy(group.Select(file => file.Path), file => file.Path).ToList();
                var (removed, added) = await MergeAsync(table, present is [] ? [] : [present], rewrite, turn: null, cancellationToken);
                clean.UnionWith(added.Select(file => file.Path));
                rewritten += removed;
                isComplete &= removed == group.Count;
            }
        }

        return (rewritten, isComplete);
    }

    private static TimeSpan AtLeastStandard(params TimeSpan[] spans) => spans.Append(Retention.Standard).Max();

    /// <summary>Omits the folders, which a listing can spell differently: on Windows and macOS, p=a and p=A are one folder.</summary>
    private static HashSet<string> NamesIn(LogState state) =>
        [.. state.Files.Keys.Concat(state.Tombstones.Keys).Select(path => Path.GetFileName(path))];

    internal static IEnumerable<List<TableFile>> PackPartitions(IEnumerable<TableFile> files, long maxBytes) =>
        files.GroupBy(file => TablePartitions.KeyOf(file.PartitionValues.Values)).SelectMany(partition => Pack(partition, maxBytes));

    /// <summary>Groups the files of a partition whose sizes have the same number of digits, where there are enough to merge.</summary>
    internal static IEnumerable<List<TableFile>> SimilarGroups(IEnumerable<TableFile> files, Func<TableFile, long> sizeOf, long maxBytes) =>
        files.GroupBy(file => (TablePartitions.KeyOf(file.PartitionValues.Values), (int)Math.Log10(sizeOf(file))))
            .Where(similar => similar.Count() >= FilesPerMerge)
            .SelectMany(similar => Pack(similar, maxBytes));

    /// <summary>Groups consecutive files. Only a group of one file can exceed the size.</summary>
    internal static IEnumerable<List<TableFile>> Pack(IEnumerable<TableFile> files, long maxBytes)
    {
        var group = new List<TableFile>();
        var bytes = 0L;
        foreach (var file in files)
        {
            if (group.Count == FilesPerGroup || (group.Count > 0 && bytes + file.Length > maxBytes))
            {
                yield return group;
                group = [];
                bytes = 0;
            }

            group.Add(file);
            bytes += file.Length;
        }

        if (group.Count > 0)
            yield return group;
    }

    /// <summary>Lists the folder before reading the log, so that the state includes every listed file that was already committed.</summary>
    private async Task<(DeltaLog, TableFolder, LogState)> ListAsync(string name, CancellationToken cancellationToken)
    {
        var log = (await ReadWritableAsync(name, cancellationToken)).Log;
        var folder = await TableFolder.ListAsync(log, cancellationToken);
        return (log, folder, (await tables.ReadAsync(log.Location, null, cancellationToken)).State);
    }

    private async Task<TableSnapshot> ReadWritableAsync(string name, CancellationToken cancellationToken)
    {
        var table = await catalog.ReadAsync(name, null, cancellationToken);
        TableSubset.ThrowIfUnwritable(table);
        await table.Store.CheckWritableAsync(cancellationToken);
        return table;
    }
}
