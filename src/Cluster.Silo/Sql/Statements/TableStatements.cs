using Cluster.Silo.Sql.Workers;
using Cluster.Silo.Stores;
using Cluster.Silo.Tables;
using Cluster.Sql;
using Cluster.Sql.Protocol;
using static Cluster.Silo.Sql.Statements.StatementRunner;

namespace Cluster.Silo.Sql.Statements;

/// <summary>Runs the statements that write or delete a table's data files. A worker writes them; this silo uploads and commits.</summary>
internal sealed class TableStatements(
    QueryRunner queries, QueryWorkers workers, TableCatalog catalog, TableWrites writes, TableMaintenance maintenance, FileStores stores,
    CatalogStatements names)
{
    public async Task<SqlStatementResult> CreateAsync(CreateTable create, StatementAttempt attempt, CancellationToken stop)
    {
        // The write begins before the query reads, so a replacement that reads its own table cannot miss a concurrent append.
        var mode = create.IfExists == IfExists.Replace ? WriteMode.Replace : WriteMode.Create;
        var write = await writes.BeginAsync(create.Name, mode, attempt.OperationId, create.Location, stop).ConfigureAwait(false);
        var commit = await WriteAsync(write, create.Query, create.Output, rows => SchemaOf(rows, create), attempt, stop)
            .ConfigureAwait(false);
        return Result(commit, $"{(commit.Version == 0 ? "Created" : "Replaced")} the table {write.Name} with {Count(commit.Rows, "row")}");
    }

    public async Task<SqlStatementResult> InsertAsync(InsertRows insert, StatementAttempt attempt, CancellationToken stop)
    {
        // This names a missing table or a view. An append alone would create the table.
        await catalog.ReadAsync(insert.Name, null, stop).ConfigureAwait(false);
        var write = await writes.BeginAsync(insert.Name, WriteMode.Append, attempt.OperationId, null, stop).ConfigureAwait(false);
        var schema = write.Schema ?? throw new SqlFailedException($"The table {insert.Name} has just been dropped. Create it again.");
        var output = insert.Output with { Into = Targets(schema.Columns), PartitionBy = schema.PartitionColumns };
        var commit = await WriteAsync(write, insert.Query, output, _ => schema, attempt, stop).ConfigureAwait(false);
        return Result(commit, $"Inserted {Count(commit.Rows, "row")} into {write.Name}");
    }

    /// <summary>Like VACUUM, this changes no rows, so it needs no permit and can be repeated.</summary>
    public async Task<SqlStatementResult> OptimizeAsync(OptimizeTable optimize, StatementAttempt attempt, CancellationToken stop)
    {
        names.CheckAccess(optimize.Name, (await catalog.FindAsync(optimize.Name, stop).ConfigureAwait(false))?.Location, attempt);
        var (removed, added) = await maintenance
            .CompactAsync(optimize.Name, (table, files, token) => RewriteAsync(table, files, attempt, token), stop).ConfigureAwait(false);
        return new SqlStatementResult
        {
            Message = removed == 0
                ? $"{optimize.Name} has no small files to merge."
                : $"Merged {Count(removed, "file")} of {optimize.Name} into {Count(added, "file")}.",
        };
    }

    public async Task<SqlStatementResult> VacuumAsync(VacuumTable vacuum, StatementAttempt attempt, CancellationToken stop)
    {
        names.CheckAccess(vacuum.Name, (await catalog.FindAsync(vacuum.Name, stop).ConfigureAwait(false))?.Location, attempt);
        var (files, bytes) = await maintenance.VacuumAsync(vacuum.Name, vacuum.Retention, stop).ConfigureAwait(false);
        return new SqlStatementResult { Message = $"Deleted {Count(files, "unused file")} of {vacuum.Name} ({Count(bytes, "byte")})." };
    }

    private static SqlStatementResult Result(TableCommit commit, string message) =>
        new() { Rows = commit.Rows, Version = commit.Version, Message = $"{message} (version {commit.Version})." };

    private static TargetColumn[] Targets(IEnumerable<TableColumn> columns) =>
        [.. columns.Select(column => new TargetColumn(column.Name, column.SqlType, column.IsNullable))];

    private static TableSchema SchemaOf(WrittenRows rows, CreateTable create)
    {
        var columns = rows.Columns.Select(column => new TableColumn(column.Name, TypeOf(column), !create.NotNull.Contains(column.Name)));
        var schema = new TableSchema([.. columns], create.Output.PartitionBy);
        schema.Check();
        return schema with { PartitionColumns = [.. schema.PartitionColumns.Select(name => schema.Find(name)!.Name)] };
    }

    private static string TypeOf(WrittenColumn column) => column.Type switch
    {
        "array" => TableTypes.Array(TypeOf(column.Children[0])),
        "map" => TableTypes.Map(TypeOf(column.Children[0]), TypeOf(column.Children[1])),
        "struct" => TableTypes.Struct([.. column.Children.Select(field => new TableColumn(field.Name, TypeOf(field)))]),
        var primitive => primitive,
    };

    private async Task<TableCommit> WriteAsync(
        TableWrite write, SqlQuestion query, QueryOutput output, Func<WrittenRows, TableSchema> schemaOf, StatementAttempt attempt,
        CancellationToken stop)
    {
        names.CheckAccess(write.Name, write.Location, attempt);
        if (write.Earlier is { } earlier)
        {
            return earlier;
        }

        using var staging = new StagingFolder(attempt);
        var rows = await staging.WriteAsync(queries.RunAsync, query, output, stop).ConfigureAwait(false);
        var schema = schemaOf(rows);
        attempt.Warnings.AddRange(write.Mode == WriteMode.Append ? [] : schema.Warnings());
        var upload = new TableUpload(stores, write.Location, schema, staging, rows.Files, partition: null);
        await upload.RunAsync(() => attempt.WaitForPermitAsync(isIdempotent: true, stop), stop).ConfigureAwait(false);
        return await writes.CommitAsync(write with { IsBlind = !attempt.ReadsTables }, schema, upload.Files, stop).ConfigureAwait(false);
    }

    private async Task<IReadOnlyList<TableFile>> RewriteAsync(
        TableSnapshot table, IReadOnlyList<TableFile> files, StatementAttempt attempt, CancellationToken cancellationToken)
    {
        var stored = await table.LocateAsync(files, cancellationToken).ConfigureAwait(false);
        var columns = Targets(table.Schema.Columns.Where(column => !table.Schema.IsPartition(column)));
        using var staging = new StagingFolder(attempt);
        var rows = await staging.WriteAsync(
            (query, stop) => workers.UseAsync(query, MergeAsync, error => new SqlAnswer(null, error), stop), attempt.Order.Question,
            new QueryOutput { Into = columns, Matching = ColumnMatching.KnownNames }, cancellationToken).ConfigureAwait(false);
        var upload = new TableUpload(stores, table.Location, table.Schema, staging, rows.Files, files[0].PartitionValues);
        await upload.RunAsync(() => Task.CompletedTask, cancellationToken).ConfigureAwait(false);
        return upload.Files;

        // The files bypass the cache, because nothing will read them again.
        async Task<SqlAnswer> MergeAsync(QueryWorker worker, WorkerRequest request, CancellationToken stop)
        {
            var folder = Directory.CreateDirectory(Path.Combine(worker.Folder, WorkerRequest.StoredFolder)).FullName;
            await Parallel.ForAsync(0, stored.Count, stop, async (index, token) =>
            {
                using var source = await table.Store.OpenAsync(stored[index], 0, stored[index].Length, token).ConfigureAwait(false);
                using var copy = File.Create(Path.Combine(folder, $"{index:D5}.parquet"));
                await source.CopyToAsync(copy, token).ConfigureAwait(false);
            }).ConfigureAwait(false);
            var glob = Path.Combine(folder, "*.parquet");
            SqlQuery all = $"FROM read_parquet({glob}, union_by_name = true, hive_partitioning = false)";
            request = request with { Text = all.Text, Parameters = all.ParameterBytes() };
            return QueryWorkers.Answer(await worker.AskAsync(request, stop).ConfigureAwait(false));
        }
    }
}
