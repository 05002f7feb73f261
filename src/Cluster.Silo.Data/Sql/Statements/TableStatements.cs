using System.Text.Json;
using Cluster.Shared;
using Cluster.Silo.Sql.Inputs;
using Cluster.Silo.Sql.Workers;
using Cluster.Silo.Stores;
using Cluster.Silo.Tables;
using Cluster.Sql;
using Cluster.Sql.Protocol;
using Microsoft.Extensions.Options;
using static Cluster.Silo.Sql.Statements.StatementRunner;

namespace Cluster.Silo.Sql.Statements;

/// <summary>Runs the statements that write or delete a table's data files. Any silo may upload them; this one commits.</summary>
internal sealed class TableStatements(
    QueryRunner queries, QueryWorkers workers, TableCatalog catalog, TableWrites writes, TableMaintenance maintenance, FileStores stores,
    CatalogStatements names, ExportSources exports, IOptions<ClusterSqlOptions> options)
{
    public async Task<SqlStatementResult> CreateAsync(CreateTable create, StatementAttempt attempt, CancellationToken stop)
    {
        // The write begins before the query reads, so a replacement that reads its own table cannot miss a concurrent append.
        var mode = create.IfExists == IfExists.Replace ? WriteMode.Replace : WriteMode.Create;
        var write = await writes.BeginAsync(create.Name, mode, attempt.OperationId, create.Location, stop).ConfigureAwait(false);
        names.CheckAccess(write.Name, write.Location, attempt);
        var (version, rows) = write.Earlier ?? await WriteAsync(write, create, attempt, stop).ConfigureAwait(false);
        var message = $"{(version == 0 ? "Created" : "Replaced")} the table {write.Name} with {Count(rows, "row")} (version {version}).";
        return new() { Rows = rows, Version = version, Message = message };
    }

    /// <summary>Like VACUUM, this changes no rows, so it needs no permit and can be repeated.</summary>
    public async Task<SqlStatementResult> OptimizeAsync(OptimizeTable optimize, StatementAttempt attempt, CancellationToken stop)
    {
        names.CheckAccess(optimize.Name, (await catalog.FindAsync(optimize.Name, stop).ConfigureAwait(false))?.Location, attempt);
        var (removed, added) = await maintenance.CompactAsync(optimize.Name, MergerFor(attempt), stop).ConfigureAwait(false);
        return new SqlStatementResult
        {
            Message = removed == 0
                ? $"{optimize.Name} has no small files to merge."
                : $"Merged {Count(removed, "file")} of {optimize.Name} into {Count(added, "file")}.",
        };
    }

    public FileRewrite MergerFor(StatementAttempt attempt) => async (table, files, stop) =>
    {
        if (table.State.WritesVectors || files.Any(file => file.Deleted is not null))
            return await RewriteInOrderAsync(table, files, attempt, stop).ConfigureAwait(false);

        var stored = await table.LocateAsync(files, stop).ConfigureAwait(false);
        return await RewriteAsync(new(table.Location, table.Schema), files, stored, files[0].PartitionValues, attempt, stop)
            .ConfigureAwait(false);
    };

    public async Task<SqlStatementResult> VacuumAsync(VacuumTable vacuum, StatementAttempt attempt, CancellationToken stop)
    {
        var location = (await catalog.FindAsync(vacuum.Name, stop).ConfigureAwait(false))?.Location;
        names.CheckAccess(vacuum.Name, location, attempt);

        // On a full disk, only the first vacuum makes room for the purge.
        var (files, bytes, unlisted, warning) = await maintenance.VacuumAsync(vacuum.Name, vacuum.Retention, stop).ConfigureAwait(false);
        if (await PurgeAsync(vacuum, attempt, stop).ConfigureAwait(false))
        {
            var again = await maintenance.VacuumAsync(vacuum.Name, vacuum.Retention, stop).ConfigureAwait(false);
            (files, bytes, unlisted, warning) = (files + again.Files, bytes + again.Bytes, again.Unlisted, again.Warning ?? warning);
        }

        var copies = vacuum.Retention is { } retention ? await exports.EraseAsync(location!, retention, stop).ConfigureAwait(false) : 0;
        if (copies > 0)
            attempt.Warnings.Add($"Deleted {Count(copies, "temporary result")} with rows of the table. Work that still reads one fails.");

        if (warning is not null)
            attempt.Warnings.Add(warning);

        if (vacuum.Retention is not null && unlisted > 0)
        {
            attempt.Warnings.Add($"Kept {Count(unlisted, "data file")} that a running write or a stream's recent version may need. "
                + "The files of a failed write can hold deleted rows. VACUUM deletes them after 7 days.");
        }

        return new SqlStatementResult { Message = $"Deleted {Count(files, "unused file")} of {vacuum.Name} ({Count(bytes, "byte")})." };
    }

    /// <summary>Writes a query's rows to data files in a table's folder, without committing them.</summary>
    public async Task<(TableSchema Schema, IReadOnlyList<TableFile> Files)> UploadAsync(
        SqlQuestion query, QueryOutput output, TableDestination table, StatementAttempt attempt, ChangeTarget? target,
        CancellationToken stop)
    {
        using var staging = new StagingFolder();
        output = table.Filling(output with { FileBytes = options.Value.FileBytes });
        var shared = new SharedTableWrite(output, staging, stores, table);
        try
        {
            var rows = await staging.WriteAsync(asked => queries.RunAsync(asked, shared, target, stop), query, output, attempt)
                .ConfigureAwait(false);
            var schema = table.SchemaOf(rows);
            attempt.Warnings.AddRange(table.Schema is null ? schema.Warnings() : []);
            var upload = new TableUpload(stores, table, schema, staging, rows.Files, partition: null);
            var files = shared.HasSmallFiles(options.Value.SmallOutputBytes)
                ? await MergePartsAsync(table with { Schema = schema }, shared.Files, attempt, stop).ConfigureAwait(false)
                : [.. shared.Files, .. upload.Files];
            await shared.DeleteExceptAsync(files, stop).ConfigureAwait(false);
            await upload.RunAsync(stop).ConfigureAwait(false);
            return (schema, files);
        }
        catch
        {
            await shared.DeleteExceptAsync([], CancellationToken.None).ConfigureAwait(false);
            throw;
        }
    }

    private static QueryOutput StoredColumns(TableSchema schema, bool isOnePartition) => new()
    {
        Into = TableDestination.Targets(schema.Columns.Where(column => !isOnePartition || !schema.IsPartition(column))
            .Select(column => column with { DeclaredType = null })),
        Matching = ColumnMatching.KnownNames,
        PartitionBy = isOnePartition ? [] : schema.PartitionColumns,
    };

    /// <summary>A file's field that is null or has mixed values is read as JSON. The next file may have plain text there.</summary>
    private static TableColumn WithoutInferredJson(TableColumn column, List<string> warnings)
    {
        if (!new SqlType(column.QueryType).Has("JSON"))
            return column;

        warnings.Add($"The column {column.Name} stores JSON values as VARCHAR. To keep the type, cast it to JSON in the query.");
        return column with { DeclaredType = null };
    }

    /// <summary>Rewrites the files that have deletion vectors. Returns whether the old files can be deleted at once.</summary>
    private async Task<bool> PurgeAsync(VacuumTable vacuum, StatementAttempt attempt, CancellationToken stop)
    {
        var (rewritten, isComplete) = await maintenance.PurgeAsync(vacuum.Name, MergerFor(attempt), stop).ConfigureAwait(false);
        if (!isComplete)
        {
            attempt.Warnings.Add($"Files of {vacuum.Name} still hold deleted rows, because a stream is building a version from them. "
                + $"Vacuum again when it has finished. If it is gone, first run INSERT OVERWRITE {vacuum.Name} FROM {vacuum.Name}.");
        }

        if (rewritten > 0 && vacuum.Retention != TimeSpan.Zero)
        {
            attempt.Warnings.Add($"Rewrote {Count(rewritten, "file")} without the rows that deletion vectors hid. To delete the old files, "
                + "vacuum again after the retention, or with RETAIN 0 HOURS.");
        }

        return rewritten > 0 && vacuum.Retention == TimeSpan.Zero;
    }

    /// <summary>Writes the rows that data files of one partition still have to a single file, in the same order.</summary>
    public async Task<IReadOnlyList<TableFile>> RewriteInOrderAsync(
        TableSnapshot table, IReadOnlyList<TableFile> files, StatementAttempt attempt, CancellationToken stop)
    {
        var (schema, inputs) = (table.Schema, new QueryInputs());
        var pinned = await TableInputs.PinAsync(ChangeTarget.Name, table, files, new(stores, inputs), stop).ConfigureAwait(false);
        inputs.Tables.Add(pinned with { Columns = [.. schema.Columns.Select(column => new ResultColumn(column.Name, column.SqlType))] });
        using var staging = new StagingFolder();
        var rows = await staging.WriteAsync(
            query => workers.RunAsync(query, stop), new($"FROM {pinned.Name}", new byte[sizeof(int)], "", 0) { Inputs = inputs },
            StoredColumns(schema, isOnePartition: true) with { KeepsOrder = true }, attempt).ConfigureAwait(false);
        var upload = new TableUpload(stores, new(table.Location, schema), schema, staging, rows.Files, files[0].PartitionValues);
        await upload.RunAsync(stop).ConfigureAwait(false);
        return upload.Files;
    }

    private async Task<TableCommit> WriteAsync(TableWrite write, CreateTable create, StatementAttempt attempt, CancellationToken stop)
    {
        var table = new TableDestination(write.Location, null) { PartitionBy = create.Output.PartitionBy, NotNull = create.NotNull };
        var (schema, files) = await UploadAsync(create.Query, create.Output, table, attempt, null, stop).ConfigureAwait(false);
        if (!attempt.ReadsTables && !SqlToken.Read(create.Query.Text).Any(token => token.Is("JSON")))
            schema = schema with { Columns = [.. schema.Columns.Select(column => WithoutInferredJson(column, attempt.Warnings))] };

        if (write.Schema is { } old && ((old.PartitionColumns.Count > 0 && schema.PartitionColumns.Count == 0)
            || old.Columns.Any(column => !column.IsNullable && schema.Find(column.Name)?.IsNullable == true)))
        {
            attempt.Warnings.Add($"The table {write.Name} has lost its partitions or NOT NULL. INSERT OVERWRITE keeps a table's "
                + $"definition. To undo this, run RESTORE {write.Name} TO VERSION {write.ReadVersion}.");
        }

        try
        {
            await attempt.WaitForPermitAsync(isIdempotent: true, stop).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            await table.DeleteExceptAsync(stores, [], CancellationToken.None).ConfigureAwait(false);
            throw;
        }

        return await writes.CommitAsync(write, schema, files, stop).ConfigureAwait(false);
    }

    private async Task<IReadOnlyList<TableFile>> MergePartsAsync(
        TableDestination table, IReadOnlyList<TableFile> files, StatementAttempt attempt, CancellationToken stop)
    {
        var (store, root) = stores.Resolve($"{table.Location}/");
        var stored = new StoredFile[files.Count];
        await Parallel.ForAsync(0, files.Count, stop, async (index, token) =>
            stored[index] = await store.FindWrittenAsync(root + files[index].Path, token).ConfigureAwait(false)).ConfigureAwait(false);
        return await RewriteAsync(table, files, stored, partition: null, attempt, stop).ConfigureAwait(false);
    }

    /// <summary>Writes the rows of data files to fewer files. Without a <paramref name="partition"/>, they may belong to several.</summary>
    private async Task<IReadOnlyList<TableFile>> RewriteAsync(
        TableDestination table, IReadOnlyList<TableFile> files, IReadOnlyList<StoredFile> stored,
        IReadOnlyDictionary<string, string?>? partition, StatementAttempt attempt, CancellationToken cancellationToken)
    {
        var (schema, store) = (table.Schema!, stores.Resolve(table.Location).Store);
        var output = StoredColumns(schema, isOnePartition: partition is not null);
        using var staging = new StagingFolder();
        var rows = await staging.WriteAsync(
            query => workers.UseAsync(query, MergeAsync, error => new SqlAnswer(null, error), cancellationToken), attempt.Order.Question,
            output, attempt).ConfigureAwait(false);
        var upload = new TableUpload(stores, table, schema, staging, rows.Files, partition);
        await upload.RunAsync(cancellationToken).ConfigureAwait(false);
        return upload.Files;

        // The files bypass the cache, because nothing will read them again.
        async Task<SqlAnswer> MergeAsync(QueryWorker worker, WorkerRequest request, CancellationToken stop)
        {
            var folder = Directory.CreateDirectory(Path.Combine(worker.Folder, WorkerRequest.StoredFolder)).FullName;
            await Parallel.ForAsync(0, stored.Count, stop, async (index, token) =>
            {
                using var source = await store.OpenAsync(stored[index], 0, stored[index].Length, token).ConfigureAwait(false);
                using var copy = File.Create(Path.Combine(folder, $"{index:D5}.parquet"));
                await source.CopyToAsync(copy, token).ConfigureAwait(false);
            }).ConfigureAwait(false);
            var path = $"path_{table.Tag}";
            var values = from name in output.PartitionBy
                         let texts = SqlText.Quoted(JsonSerializer.Serialize(files.Select(file => file.PartitionValues[name])))
                         select $", ({texts}::JSON::VARCHAR[])[parse_filename({path}, true)::INT + 1]::{schema.Find(name)!.SqlType} "
                             + $"AS {SqlText.Identifier(name)}";
            var all = SqlQuery.FromText(
                $"SELECT *{string.Concat(values)} FROM read_parquet({SqlText.Quoted(Path.Combine(folder, "*.parquet"))}, "
                + $"union_by_name = true, hive_partitioning = false, filename = '{path}')");
            request = request with { Text = all.Text, Parameters = all.ParameterBytes() };
            return QueryWorkers.Answer(await worker.AskAsync(request, stop).ConfigureAwait(false));
        }
    }
}
