using System.Globalization;
using Cluster.Formats;
using Cluster.Silo.Tables;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Inputs;

/// <summary>The catalog tables of one query. Each is read at one version, however often the query and its views name it.</summary>
internal sealed class TableInputs(DeltaTables logs, INamedTables? streams)
{
    private readonly Dictionary<(string Name, long? Version), TableSnapshot> _snapshots = [];
    private readonly List<(string Name, TableSnapshot Table, QueryName Use)> _uses = [];
    private readonly HashSet<(string Name, bool AllowsStale)> _checked = [];

    public bool IsEmpty => _uses.Count == 0;

    /// <summary>Why tables that streams keep up to date may be out of date.</summary>
    public HashSet<string> Warnings { get; } = [];

    public ChangeTarget? Target { get; set; }

    /// <summary>The version of each table by its folder, for the uses that name none; null for the latest ones.</summary>
    public Dictionary<string, long>? Versions { get; set; }

    /// <summary>Evaluates the expression of <c>AT (TIMESTAMP => ...)</c>.</summary>
    public Func<string, Task<DateTimeOffset>>? TimeOf { get; set; }

    /// <summary>Notes a use of a table, and returns its name for the query. A renamed table is called name@version.</summary>
    public async Task<string> AddAsync(CatalogEntry entry, QueryName use, bool renames, CancellationToken cancellationToken)
    {
        var key = (entry.Name, use.At?.Version);
        if (use.At is null && entry.Location == Target?.Table.Location)
        {
            _snapshots[key] = Target!.Table;
            Target.Reads.Add(use.Filter);
        }
        else if (use.At?.Time is { } time)
        {
            var newest = await logs.ReadAsync(entry.Location!, null, cancellationToken).ConfigureAwait(false);
            key.Version = await TableHistory.VersionAtAsync(newest, await TimeOf!(time).ConfigureAwait(false), cancellationToken)
                .ConfigureAwait(false);
        }
        else if (use.At is null && Versions is not null)
        {
            key.Version = Versions.TryGetValue(entry.Location!, out var version)
                ? version
                : throw new TableException($"The table {entry.Name} was created during this block. Run it again.");
        }

        var allowsStale = use.AllowsStale || use.At is not null;
        var needsCheck = !use.IsDescribed && entry.Location != Target?.Table.Location && _checked.Add((entry.Name, allowsStale));
        var (table, warning) = needsCheck && streams is not null
            ? await streams.ReadTableAsync(entry.Name, allowsStale, ReadAsync, cancellationToken).ConfigureAwait(false)
            : (await ReadAsync().ConfigureAwait(false), null);
        if (warning is not null)
            Warnings.Add(warning);

        _snapshots[key] = table;
        var name = renames ? string.Create(CultureInfo.InvariantCulture, $"{entry.Name}@{table.Version}") : entry.Name;
        _uses.Add((name, table.ThrowIfErased(), use));
        return name;

        async Task<TableSnapshot> ReadAsync() => _snapshots.GetValueOrDefault(key)
            ?? await logs.ReadAsync(entry.Location!, key.Version, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Adds the files that the uses need to the inputs. Returns a sentence about each table for the plan.</summary>
    public async Task<string> PinAsync(QueryInputs inputs, StoreListing listing, CancellationToken cancellationToken)
    {
        var notes = new List<string>();
        foreach (var uses in _uses.GroupBy(use => use.Name))
        {
            var target = uses.Key == ChangeTarget.Name ? Target : null;
            var (table, name) = (uses.First().Table, target?.TableName ?? uses.Key.Split('@')[0]);
            var filters = uses.Where(use => !use.Use.IsDescribed).Select(use => use.Use.Filter);
            var files = (target?.Files ?? table.Files).Where(FileSkipping.MayMatch(table.Schema, filters)).ToList();
            var pinned = await (target?.PinAsync(files, listing, cancellationToken)
                ?? PinAsync(name, table, files, listing, cancellationToken)).ConfigureAwait(false);
            inputs.Tables.Add(WithSourceTypes(pinned, table) with { Name = uses.Key });
            notes.Add(string.Create(
                CultureInfo.InvariantCulture,
                $" Skipped {table.Files.Count - files.Count:N0} of {table.Files.Count:N0} files of {name}, version {table.Version}."));
        }

        return string.Concat(notes);
    }

    /// <summary>Describes some files of a table for a worker, and adds them to the listing's inputs.</summary>
    public static async Task<PinnedTable> PinAsync(
        string name, TableSnapshot table, IReadOnlyList<TableFile> files, StoreListing listing, CancellationToken cancellationToken)
    {
        var partitions = table.Schema.PartitionColumns.Select(column => table.Schema.Find(column)!).ToList();
        var stored = await table.LocateAsync(files, cancellationToken).ConfigureAwait(false);
        var pinned = files.Zip(stored, (file, found) => new PinnedTableFile(listing.Pin(table.Store, found), file.Rows, Partition(file)))
            .ToArray();
        await Parallel.ForEachAsync(
            files.Index().Where(file => file.Item.Deleted is not null),
            new ParallelOptions { MaxDegreeOfParallelism = DeltaLog.Parallelism, CancellationToken = cancellationToken },
            async (file, stop) => pinned[file.Index] = pinned[file.Index] with
            {
                Deleted = await file.Item.Deleted!.ReadAsync(table.Log, stop).ConfigureAwait(false),
            }).ConfigureAwait(false);
        var mapping = table.State.ColumnMapping;
        return new PinnedTable(
            name,
            [.. table.Schema.Columns.Select(column => new ResultColumn(column.Name, column.QueryType))],
            [.. partitions.Select(column => column.Name)],
            pinned)
        {
            Stored = mapping is null ? null : [.. table.Schema.Columns.Select(column =>
                new ResultColumn(column.StoredName!, TableTypes.ToSql(column.Type, column.Name, isMapped: true)))],
            FieldIds = mapping != "id" ? null : TableTypes.FieldsIn(table.State.Metadata!.SchemaString!, isMapped: true)
                .DistinctBy(field => field.FieldId).ToDictionary(field => field.FieldId ?? -1, field => field.StoredName!),
        };

        string?[] Partition(TableFile file) => [.. table.Schema.PartitionColumns.Select(column => file.PartitionValues[column])];
    }

    /// <summary>Only the queries that users write are checked for these. A rewrite of files moves their text.</summary>
    private static PinnedTable WithSourceTypes(PinnedTable pinned, TableSnapshot table) => pinned with
    {
        Columns = Array.ConvertAll(pinned.Columns, column => column with { SourceType = table.Schema.Find(column.Name)?.SourceType }),
    };
}
