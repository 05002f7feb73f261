using Cluster.Formats;
using Cluster.Shared;

namespace Cluster.Silo.Tables;

/// <summary>Creates, appends to and replaces tables. A new table enters the catalog only after its first commit.</summary>
internal sealed class TableWrites(CatalogStorage storage, DeltaTables tables, TimeProvider time, ITableOwners? owners = null)
{
    public const string ManagedRoot = "store://main/tables/";

    /// <summary>Validates a write, and chooses the folder of a new table unless a location is given.</summary>
    public Task<TableWrite> BeginAsync(
        string name, WriteMode mode, string operationId, string? location, CancellationToken cancellationToken) =>
            BeginAsync(name, mode, operationId, location, isOwner: false, cancellationToken);

    /// <summary>Begins an append by a stream that may own the table.</summary>
    public Task<TableWrite> BeginAsOwnerAsync(string name, CancellationToken cancellationToken) =>
        BeginAsync(name, WriteMode.Append, $"{Guid.NewGuid():N}", null, isOwner: true, cancellationToken);

    private async Task<TableWrite> BeginAsync(
        string name, WriteMode mode, string operationId, string? location, bool isOwner, CancellationToken cancellationToken)
    {
        TableCatalog.CheckName(name);
        var application = LogState.OperationPrefix + operationId;
        var catalog = await storage.ReadAsync(cancellationToken);
        var entry = catalog.Find(name);
        location = location is null ? null : tables.LogOf(location).Location;
        var isElsewhere = location is not null && entry?.Location != location;
        if (entry is not null && (entry.Location is null || isElsewhere))
            throw TableCatalog.Exists(entry);

        var table = entry is null ? null : await tables.ReadAsync(entry.Location!, null, cancellationToken);
        (var log, table) = table is null ? await PlaceAsync(name, location, application, catalog, cancellationToken) : (table.Log, table);
        var write = new TableWrite(
            entry?.Name ?? name, log.Location, mode, operationId, entry is null ? -1 : table!.Version, table?.Schema,
            table?.State.Metadata!.Id, entry?.IsManaged ?? location is null, time.GetUtcNow());
        if (table?.ProgressOf(application) is { } version)
            return write with { Earlier = await FinishAsync(write, version, cancellationToken) };

        if (table is not null)
        {
            ThrowIfConflict(write, table.Schema, table);
            TableSubset.ThrowIfUnwritable(table);
            if (!isOwner && owners is not null)
                await owners.ThrowIfOwnedAsync(write.Name, table, cancellationToken);
        }

        await log.Store.CheckWritableAsync(cancellationToken);
        return write;
    }

    /// <summary>Commits uploaded files, or returns the operation's earlier commit. Never delete the files after this call.</summary>
    /// <exception cref="TableException">The write conflicts with another, and has no effect.</exception>
    public async Task<TableCommit> CommitAsync(
        TableWrite write, TableSchema schema, IReadOnlyList<TableFile> files, CancellationToken cancellationToken)
    {
        var application = LogState.OperationPrefix + write.OperationId;
        var committed = await tables.CommitAsync(
            tables.LogOf(write.Location),
            table => table?.ProgressOf(application) is null
                ? Plan(write, schema, files, table, new(application, table?.Version + 1 ?? 0))
                : null,
            cancellationToken);
        var version = committed.ProgressOf(application)
            ?? throw new TableException($"The log of {write.Name} was deleted during this write, which had no effect. Run it again.");
        return await FinishAsync(write, version, cancellationToken);
    }

    /// <summary>Appends a stream's epoch to an existing table, unless the table has that epoch or a later one.</summary>
    public Task<TableSnapshot> CommitEpochAsync(
        TableWrite write, IReadOnlyList<TableFile> files, TransactionAction epoch, CancellationToken cancellationToken) =>
            tables.CommitAsync(
                tables.LogOf(write.Location),
                table => table?.ProgressOf(epoch.AppId) >= epoch.Version
                    ? null
                    : Plan(write with { IsBlind = true }, write.Schema!, files, table, epoch),
                cancellationToken);

    /// <summary>Lets later changes of an existing table write deletion vectors.</summary>
    public Task EnableDeletionVectorsAsync(TableWrite write, CancellationToken cancellationToken) => tables.CommitAsync(
        tables.LogOf(write.Location),
        IReadOnlyList<LogAction>? (table) =>
        {
            if (table is not { State: { WritesVectors: false, Metadata: { } metadata } })
                return null;

            var settings = metadata.Configuration?.ToDictionary() ?? [];
            settings[LogState.VectorsSetting] = "true";
            return
            [
                LogAction.Describing("SET TBLPROPERTIES", 0, isBlindAppend: false, time.GetUtcNow()),
                new() { Protocol = TableSubset.WithVectors(table.State.Protocol) },
                new() { MetaData = metadata with { Configuration = settings } },
            ];
        },
        cancellationToken);

    private static void ThrowIfConflict(TableWrite write, TableSchema schema, TableSnapshot? table)
    {
        const string Meanwhile = "during this write, which had no effect. Run it again.";
        var conflict = write.Mode switch
        {
            _ when write.TableId is not null && write.TableId != table?.State.Metadata!.Id => $"was dropped {Meanwhile}",
            _ when table is null => null,
            WriteMode.Create => "already exists. Append to it, replace it, or choose another name.",
            WriteMode.Append when !table.Schema.Accepts(schema) => $"got other columns or partitions {Meanwhile}",
            WriteMode.Replace when table.Version != write.ReadVersion =>
                $"was changed by another writer {Meanwhile} INSERT OVERWRITE, UPDATE and DELETE can run beside other writers.",
            WriteMode.Replace when table.State.IsAppendOnly =>
                "has the setting delta.appendOnly, so it cannot be replaced. Append to it, or write another table.",
            _ => null,
        };
        if (conflict is not null)
            throw new TableException($"The table {write.Name} {conflict}");
    }

    private static IEnumerable<LogAction> Define(TableWrite write, TableSchema schema, LogState? earlier, DateTimeOffset now)
    {
        var settings = new Dictionary<string, string?> { [Retention.LogSetting] = $"interval {Retention.Standard.Days} days" };
        if (write.FileRetention is not null)
            settings[Retention.FilesSetting] = write.FileRetention;

        var metadata = earlier?.Metadata ?? new($"{Guid.NewGuid()}", new("parquet", new Dictionary<string, string?>()))
        {
            Configuration = settings,
            CreatedTime = now.ToUnixTimeMilliseconds(),
        };
        string[] partitions = [.. schema.PartitionColumns.Select(name => schema.Find(name)!.Name)];
        return
        [
            new() { Protocol = TableSubset.ProtocolFor(schema, earlier?.Protocol) },
            new() { MetaData = metadata with { SchemaString = TableTypes.Struct(schema.Columns), PartitionColumns = partitions } },
            .. earlier?.Files.Values.Select(file => LogAction.Removing(file.Add, changesData: true, now)) ?? [],
        ];
    }

    private LogAction[] Plan(
        TableWrite write, TableSchema schema, IReadOnlyList<TableFile> files, TableSnapshot? table, TransactionAction progress)
    {
        var now = time.GetUtcNow();
        schema.Check();
        ThrowIfConflict(write, schema, table);
        Retention.CheckWriteDuration(write.Name, now - write.Began);
        if (schema.Columns.FirstOrDefault(column => !column.IsNullable && files.Any(file => file.RangeOf(column).Nulls != 0)) is { } broken)
            throw new TableException($"The column '{broken.Name}' of {write.Name} is NOT NULL. Give it a value in every row.");

        var isAppend = table is not null && write.Mode == WriteMode.Append;
        var operation = isAppend ? "WRITE" : table is null ? "CREATE TABLE" : "REPLACE TABLE";
        return
        [
            LogAction.Describing(operation, files.Sum(file => file.Rows ?? 0), isAppend && write.IsBlind, now),
            .. isAppend ? [] : Define(write, schema, table?.State, now),
            new() { Txn = progress with { LastUpdated = now.ToUnixTimeMilliseconds() } },
            .. files.Select(file => LogAction.Adding(file, changesData: true, now)),
        ];
    }

    /// <summary>Finds a free folder, or one in which an earlier attempt committed without adding the table to the catalog.</summary>
    private async Task<(DeltaLog, TableSnapshot?)> PlaceAsync(
        string name, string? location, string application, CatalogRecord catalog, CancellationToken cancellationToken)
    {
        var taken = catalog.Entries.Select(entry => entry.Location).Concat(catalog.Retired).ToHashSet();
        var candidates = location is null
            ? Enumerable.Range(1, int.MaxValue).Select(n => $"{name.ToLowerInvariant()}{(n > 1 ? $"-{n}" : "")}")
                .Where(folder => !WindowsNames.IsForbidden(folder)).Select(folder => ManagedRoot + folder)
            : [location];
        foreach (var log in candidates.Select(tables.LogOf).Where(log => !taken.Contains(log.Location)))
        {
            if ((await TableFolder.ListAsync(log, cancellationToken)).IsFree)
            {
                await log.Store.CheckParentsAsync(log.Root, cancellationToken);
                return (log, null);
            }

            if ((await log.ReadCommitAsync(0, cancellationToken)).Any(action => action.Txn?.AppId == application))
                return (log, await tables.FindAsync(log, cancellationToken));
        }

        throw new TableException(
            $"The folder {location} has files or belonged to another table. Choose an empty folder. "
            + $"If it holds a Delta Lake table, name that with CREATE TABLE {name} LOCATION '{location}'.");
    }

    private async Task<TableCommit> FinishAsync(TableWrite write, long version, CancellationToken cancellationToken)
    {
        if (write.ReadVersion < 0)
        {
            await storage.ChangeAsync(
                write.Name, write.OperationId, checkAccess: null,
                entry => entry is null ? new(write.Name, write.Location, null, write.IsManaged)
                    : entry.Location == write.Location ? entry
                    : throw new TableException(
                        $"{entry.Name} already exists: it was created during this write, which did not change it. "
                        + $"The written rows are at {write.Location}: delete that folder, or name it with CREATE TABLE ... LOCATION."),
                cancellationToken);
        }

        var actions = await tables.LogOf(write.Location).ReadCommitAsync(version, cancellationToken);
        return new(version, actions.Sum(action => FileStatistics.RowsOf(action.Add?.Stats) ?? 0));
    }
}
