using System.Text.Json.Nodes;
using Cluster.Formats;
using Cluster.Shared;
using Cluster.Silo.Stores;

namespace Cluster.Silo.Tables;

/// <summary>The files that a statement removes from a version and adds to it, and their commit on top of later versions.</summary>
/// <remarks>
/// The serial order is that of Delta Lake's WriteSerializable. An edit follows the last commit that read the table, and precedes the
/// appends after that. It conflicts if a commit before it in that order added or removed a file that its queries might have read.
/// In a table that is set to Serializable, the order is that of the log.
/// </remarks>
internal sealed class TableEdit(string name, TableSnapshot read, string operationId, DeltaTables tables, TimeProvider time)
{
    private readonly string _application = LogState.OperationPrefix + operationId;
    private readonly DateTimeOffset _began = time.GetUtcNow();
    private readonly List<TableFile> _vectors = [];
    private LogState _checked = read.State;
    private LogAction[] _definition = [];
    private bool _hasMissedRows;

    /// <summary>The paths of the files that leave the table.</summary>
    public HashSet<string> Removed { get; } = [];

    /// <summary>Uploaded files that no version has yet.</summary>
    public List<TableFile> Added { get; } = [];

    /// <summary>
    /// Files that an earlier edit uploaded. They are added too, but must not be deleted if this edit fails. A file that gets a new deletion
    /// vector is both removed and adopted.
    /// </summary>
    public List<TableFile> Adopted { get; } = [];

    /// <summary>The files to delete if the edit fails.</summary>
    public IEnumerable<TableFile> Uploaded => Added.Concat(_vectors);

    public RowCounts Counts { get; set; }

    /// <summary>A stream's epoch, which the commit records in place of the operation.</summary>
    public TransactionAction? Epoch { get; init; }

    /// <summary>Returns the version that any attempt at this operation has committed, or null.</summary>
    public long? FindVersion(TableSnapshot table) =>
        Epoch is null ? table.ProgressOf(_application) : table.ProgressOf(Epoch.AppId) >= Epoch.Version ? table.Version : null;

    public void AddColumn(TableColumn column)
    {
        // Edit the JSON, because other writers keep comments in it.
        var schema = JsonNode.Parse(read.State.Metadata!.SchemaString!)!;
        schema["fields"]!.AsArray().Add(JsonNode.Parse(TableTypes.Struct([column]))!["fields"]![0]!.DeepClone());
        Define(read.Schema with { Columns = [column] }, schema.ToJsonString());
    }

    /// <summary>Replaces the columns. The remaining files must fit them. Call it before <see cref="Configure"/>.</summary>
    public void Redefine(TableSchema schema) => Define(schema, TableTypes.Struct(schema.Columns));

    public void Configure(string setting, string value)
    {
        _definition = _definition is [] ? [new() { MetaData = read.State.Metadata }] : _definition;
        var settings = _definition[^1].MetaData!.Configuration?.ToDictionary() ?? [];
        settings[setting] = value;
        _definition[^1] = new() { MetaData = _definition[^1].MetaData! with { Configuration = settings } };
    }

    /// <summary>Adds <see cref="TableSubset.VectorGuard"/> to the protocol. Call it after <see cref="Configure"/>.</summary>
    public void GuardVectors() =>
        _definition = [new() { Protocol = TableSubset.WithVectors(_definition[0].Protocol ?? read.State.Protocol) }, _definition[^1]];

    /// <summary>Gives files new deletion vectors. A file without other rows leaves the table.</summary>
    public async Task MarkAsync(IReadOnlyList<(TableFile File, DeletedRows Rows)> deletions, CancellationToken cancellationToken)
    {
        Removed.UnionWith(deletions.Select(one => one.File.Path));
        Adopted.AddRange(await WriteVectorsAsync(deletions.Where(one => one.Rows.Count < one.File.Rows), cancellationToken));
    }

    /// <summary>Brings back the rows, columns and partitions of an earlier version.</summary>
    public async Task RestoreAsync(TableSnapshot earlier, CancellationToken cancellationToken)
    {
        TableSubset.ThrowIfUnwritable(earlier);
        if (!earlier.Schema.IsSameAs(read.Schema))
            Define(earlier.Schema, earlier.State.Metadata!.SchemaString!);

        var later = read.Files.Where(file => !earlier.Has(file)).ToList();
        Removed.UnionWith(later.Select(file => file.Path));
        await CopyAsync(earlier, [.. earlier.Files.Where(file => !read.Has(file))], cancellationToken);
        Counts = new(Added.Sum(file => file.LiveRows ?? 0), 0, later.Sum(file => file.LiveRows ?? 0));
    }

    /// <exception cref="TableException">The table does not allow the edit.</exception>
    public void Check()
    {
        if (Removed.Count > 0 && read.State.IsAppendOnly)
            throw new TableException($"The table {name} has the setting delta.appendOnly, so its rows cannot be changed or deleted.");
    }

    /// <summary>Returns the committed version, or null after a conflict. Never delete the added files after an exception.</summary>
    /// <param name="operation">The name for the table's history.</param>
    /// <param name="wasRead">Whether the edit might depend on a file's rows; null if it has not read the table.</param>
    /// <param name="readsTables">Whether it has read any table.</param>
    /// <param name="cancellationToken">Stops waiting. The commit may still take effect.</param>
    public async Task<long?> TryCommitAsync(
        string operation, Func<TableFile, bool>? wasRead, bool readsTables, CancellationToken cancellationToken)
    {
        var isAppend = wasRead is null && _definition.Length == 0;
        return FindVersion(await tables.CommitAsync(read.Log, PlanAsync, cancellationToken));

        async ValueTask<IReadOnlyList<LogAction>?> PlanAsync(TableSnapshot? newest)
        {
            if (newest?.State.Metadata!.Id != read.State.Metadata!.Id)
                throw new TableException($"The table {name} was dropped during this write, which had no effect. Run it again.");

            if (FindVersion(newest) is not null
                || !(isAppend ? newest.Schema.Accepts(read.Schema) : await TryFollowAsync(newest.Version, wasRead, cancellationToken)))
            {
                return null;
            }

            var now = time.GetUtcNow();
            Retention.CheckWriteDuration(name, now - _began);
            var description = LogAction.Describing(operation, Added.Sum(file => file.Rows ?? 0), isAppend && !readsTables, now);
            description.CommitInfo![LogAction.Independent] = isAppend;
            Counts.AddTo(description.CommitInfo);
            return
            [
                description,
                .. _definition,
                new() { Txn = (Epoch ?? new(_application, newest.Version + 1)) with { LastUpdated = now.ToUnixTimeMilliseconds() } },
                .. Removed.Select(path => LogAction.Removing(newest.State.Files[path].Add, changesData: true, now)),
                .. Added.Concat(Adopted).Select(file => newest.State.Files.GetValueOrDefault(file.Path).Add is { } present
                    ? new() { Add = present with { DataChange = true, Stats = file.Statistics, DeletionVector = file.Deleted } }
                    : LogAction.Adding(file, changesData: true, now)),
            ];
        }
    }

    private void Define(TableSchema schema, string json) => _definition =
    [
        new() { Protocol = TableSubset.ProtocolFor(schema, read.State.Protocol) },
        new() { MetaData = read.State.Metadata! with { SchemaString = json, PartitionColumns = [.. schema.PartitionColumns] } },
    ];

    /// <summary>Checks the commits up to a version, and adapts the edit to compactions. Returns false for a conflict.</summary>
    private async Task<bool> TryFollowAsync(long version, Func<TableFile, bool>? wasRead, CancellationToken cancellationToken)
    {
        await foreach (var (number, actions) in read.Log.ReadCommitsAsync(_checked.Version + 1, version, cancellationToken))
        {
            // Rows that were appended with the present columns may not fit restored ones.
            if (actions.Count == 0 || actions.Any(action => action.MetaData is not null || action.Protocol is not null)
                || (_definition.Length > 0 && wasRead is not null))
            {
                return false;
            }

            var added = actions.Select(action => action.Add).OfType<AddAction>().Select(FileOf).ToList();
            var removed = actions.Select(action => _checked.Files.GetValueOrDefault(Uri.UnescapeDataString(action.Remove?.Path ?? "")).Add)
                .OfType<AddAction>().Select(FileOf).ToList();
            if (actions.Any(action => action.Add?.DataChange == true || action.Remove?.DataChange == true))
            {
                _hasMissedRows |= added.Concat(removed).Any(file => Removed.Contains(file.Path) || wasRead?.Invoke(file) == true);
                var mayComeLater = !read.State.IsSerializable && removed.Count == 0 && actions.Any(action => action.DescribesAppend);
                if (_hasMissedRows && !mayComeLater)
                    return false;
            }
            else if (!await TryUndoCompactionAsync(removed, added, cancellationToken))
            {
                return false;
            }

            _checked = _checked.Apply(number, _checked.Source!, actions);
        }

        return true;

        TableFile FileOf(AddAction add) => read.FileOf(Uri.UnescapeDataString(add.Path), add);
    }

    /// <summary>
    /// Where a compaction merged a file that this edit removes, removes the merged files instead, and adds their other sources again.
    /// Running the statement again would never end beside a stream, which merges its files every few seconds.
    /// </summary>
    private async Task<bool> TryUndoCompactionAsync(List<TableFile> sources, List<TableFile> merged, CancellationToken cancellationToken)
    {
        var partitions = sources.Where(file => Removed.Contains(file.Path)).Select(PartitionOf).ToHashSet();
        if (partitions.Count == 0)
            return true;

        // Marking rows again costs less than copying files.
        if (Adopted.Count > 0)
            return false;

        // Writers can spell a partition's value differently.
        if (!sources.Select(PartitionOf).ToHashSet().SetEquals(merged.Select(PartitionOf)))
            return false;

        var others = sources.FindAll(file => partitions.Contains(PartitionOf(file)) && !Removed.Remove(file.Path));
        Removed.UnionWith(merged.Where(file => partitions.Contains(PartitionOf(file))).Select(file => file.Path));
        try
        {
            await CopyAsync(read, others, cancellationToken);
            return true;
        }
        catch (Exception e) when (e is TableException or StoreException { IsChanged: true })
        {
            // A vacuum has deleted a source.
            return false;
        }

        static string PartitionOf(TableFile file) => TablePartitions.KeyOf(file.PartitionValues.Values);
    }

    private async Task<List<TableFile>> WriteVectorsAsync(IEnumerable<(TableFile, DeletedRows)> deletions, CancellationToken stop)
    {
        var marked = await DeletionVector.WriteAsync(read.Log, deletions, stop);
        _vectors.AddRange(TableFile.VectorsOf(marked));
        return marked;
    }

    /// <summary>Adds removed files under new names. Under the old ones, a running vacuum could delete them after the commit.</summary>
    private async Task CopyAsync(TableSnapshot table, List<TableFile> files, CancellationToken cancellationToken)
    {
        var copies = files.ConvertAll(file => file with
        {
            Path = TablePartitions.NewPath(
                table.Store, table.Log.Root, table.Schema.PartitionColumns, file.PartitionValues,
                TablePartitions.StemOf(file.Path) ?? TablePartitions.BatchStem),
        });
        var stored = await table.LocateAsync(files, cancellationToken);
        var deletions = new List<(TableFile, DeletedRows)>();
        foreach (var copy in copies.Where(copy => copy.Deleted is not null))
            deletions.Add((copy, await table.ReadDeletedAsync(copy, cancellationToken)));

        Added.AddRange(copies.Where(copy => copy.Deleted is null).Concat(await WriteVectorsAsync(deletions, cancellationToken)));
        var options = new ParallelOptions { MaxDegreeOfParallelism = DeltaLog.Parallelism / 2, CancellationToken = cancellationToken };
        await Parallel.ForAsync(0, files.Count, options, async (index, token) =>
        {
            await using var source = await table.Store.OpenAsync(stored[index], 0, stored[index].Length, token);
            await using var upload = new StoreUpload(table.Store, table.KeyOf(copies[index]), token);
            await source.CopyToAsync(upload, token);
            await upload.CommitAsync();
        });
    }
}
