using Cluster.Formats;
using Cluster.Silo.Sql.Inputs;
using Cluster.Silo.Sql.Workers;
using Cluster.Silo.Stores;
using Cluster.Silo.Tables;
using Cluster.Sql;
using static Cluster.Silo.Sql.Statements.StatementRunner;

namespace Cluster.Silo.Sql.Statements;

/// <summary>One run of a statement over one version of its table.</summary>
internal sealed record ChangeRun(StatementAttempt Attempt, ChangeTarget Target, TableEdit Edit, TableDestination Destination);

/// <summary>Runs the statements that change an existing table. After a conflict, a statement runs again over the newest version.</summary>
internal sealed class ChangeStatements(
    TableStatements rows, FileRewriter rewriter, QueryRunner queries, QueryWorkers workers, TableCatalog catalog, DeltaTables tables,
    CatalogStatements names, FileStores stores, SmallFiles smallFiles, TimeProvider time, ITableOwners? owners = null)
{
    private const int MaxRuns = 100;
    private const string AddColumns = "ADD COLUMNS";

    public async Task<SqlStatementResult> ChangeAsync(RowChange change, StatementAttempt attempt, CancellationToken stop)
    {
        var operation = change.Insert is null ? change.Command.Split(' ')[0] : "WRITE";
        var (name, version, (inserted, updated, deleted)) = await CommitAsync(
            change.Name, operation, attempt, run => PrepareAsync(change, run, stop), stop).ConfigureAwait(false);
        var message = change.Command switch
        {
            "INSERT" when change.Clauses.Count == 0 => $"Inserted {Count(inserted, "row")} into {name}",
            "INSERT" => $"Replaced {Count(deleted, "row")} of {name} with {Count(inserted, "row")}",
            "UPDATE" => $"Updated {Count(updated, "row")} of {name}",
            "MERGE" => $"Inserted {Count(inserted, "row")}, updated {Count(updated, "row")} and deleted {Count(deleted, "row")} of {name}",
            _ => $"Deleted {Count(deleted, "row")} from {name}",
        };
        return Result(message, version) with { Rows = change.Insert is null ? inserted + updated + deleted : inserted };
    }

    /// <summary>Commits a stream's epoch, unless the table has it. <paramref name="prepare"/> runs again after a conflict.</summary>
    public Task PublishAsync(string name, TransactionAction epoch, Func<ChangeRun, Task> prepare, CancellationToken stop) =>
        CommitAsync(name, "MERGE", StatementAttempt.OfSilo(), prepare, stop, epoch);

    public async Task<SqlStatementResult> RestoreAsync(RestoreTable restore, StatementAttempt attempt, CancellationToken stop)
    {
        var wanted = restore.Version ?? await TableHistory.VersionAtAsync(
            await catalog.ReadAsync(restore.Name, null, stop).ConfigureAwait(false),
            await QueryBinder.TimeOfAsync(workers, restore.Time!, stop).ConfigureAwait(false), stop).ConfigureAwait(false);
        var (name, version, _) = await CommitAsync(restore.Name, "RESTORE", attempt, PrepareAsync, stop).ConfigureAwait(false);
        return Result($"Restored version {wanted} of {name}", version);

        async Task PrepareAsync(ChangeRun run)
        {
            run.Target.Reads.Add(null);
            var earlier = await tables.ReadAsync(run.Destination.Location, wanted, stop).ConfigureAwait(false);
            await run.Edit.RestoreAsync(earlier, stop).ConfigureAwait(false);
        }
    }

    public async Task<SqlStatementResult> AddColumnAsync(AddColumn add, StatementAttempt attempt, CancellationToken stop)
    {
        var (name, version, _) = await CommitAsync(add.Name, AddColumns, attempt, PrepareAsync, stop).ConfigureAwait(false);
        return Result($"The table {name} has the column {add.Column}", version);

        async Task PrepareAsync(ChangeRun run)
        {
            var (schema, _) = await rows.UploadAsync(
                add.Type, new() { Names = [add.Column] }, new(run.Destination.Location, null), attempt, null, stop).ConfigureAwait(false);
            if (run.Target.Table.Schema.Find(add.Column) is not { } present)
                run.Edit.AddColumn(schema.Columns[0]);
            else if (!add.MayExist)
                throw new TableException($"The column {present.Name} of {add.Name} already exists. Choose another name.");
        }
    }

    private static SqlStatementResult Result(string message, long version) =>
        new() { Version = version, Message = $"{message} (version {version})." };

    /// <summary>Adds the effect of a statement to a run.</summary>
    public async Task PrepareAsync(RowChange change, ChangeRun run, CancellationToken stop)
    {
        var (attempt, target, edit, destination) = run;
        if (change.Insert is { } insert)
        {
            var (_, files) = await rows.UploadAsync(insert.Query, insert.Output, destination, attempt, target, stop).ConfigureAwait(false);
            edit.Added.AddRange(files);
            edit.Counts = edit.Counts with { Inserted = edit.Counts.Inserted + files.Sum(file => file.Rows ?? 0) };
        }

        if (change.DeletesAll && target.Table.Rows is { } all)
        {
            target.Reads.Add(null);
            edit.Removed.UnionWith(target.Files.Select(file => file.Path));
            edit.Counts = edit.Counts with { Deleted = all };
        }
        else if (change.Clauses.Count > 0)
        {
            var sql = new ChangeQueries(change, target.Table.Schema);
            if (change is { Insert: not null, DeletesAll: false })
                await CheckReplacementAsync(run, Question(sql.CountOutside()), stop).ConfigureAwait(false);

            var (_, changes) = await rows.UploadAsync(
                Question(sql.ListChanges()), new(), new(destination.Location, sql.Schema), attempt, target, stop).ConfigureAwait(false);
            try
            {
                await rewriter.ApplyAsync(run, sql, changes, stop).ConfigureAwait(false);
            }
            finally
            {
                await target.Table.TryDeleteAsync(changes).ConfigureAwait(false);
            }
        }

        SqlQuestion Question(string text) => new StatementReader(attempt.Order.Question).Query(text);
    }

    /// <summary>A row outside the condition would be added once more each time that the statement runs.</summary>
    private async Task CheckReplacementAsync(ChangeRun run, SqlQuestion count, CancellationToken stop)
    {
        var added = new ChangeTarget(run.Target.TableName, run.Target.Table) { Files = run.Edit.Added };
        var answer = await queries.RunAsync(count with { MaxRows = 1 }, null, added, stop).ConfigureAwait(false);
        if (SqlTable.Read(run.Attempt.TableOf(answer)).Rows[0][0] is long outside and > 0)
        {
            throw new SqlFailedException(
                $"REPLACE WHERE does not hold for {Count(outside, "new row")}, so nothing was changed. Filter the query, or widen it.");
        }
    }

    private async Task<(string Name, long Version, RowCounts Counts)> CommitAsync(
        string name, string operation, StatementAttempt attempt, Func<ChangeRun, Task> prepare, CancellationToken stop,
        TransactionAction? epoch = null)
    {
        var entry = await catalog.FindTableAsync(name, stop).ConfigureAwait(false);
        names.CheckAccess(entry.Name, entry.Location, attempt);
        for (var runs = 0; runs < MaxRuns; runs++)
        {
            var table = await tables.ReadAsync(entry.Location!, null, stop).ConfigureAwait(false);
            var edit = new TableEdit(entry.Name, table, attempt.OperationId, tables, time) { Epoch = epoch };
            var isAllowed = epoch is not null || (operation == AddColumns && owners?.AllowsNewColumns(table) == true);
            if (!isAllowed && owners is not null && edit.FindVersion(table) is null)
                await owners.ThrowIfOwnedAsync(entry.Name, table, stop).ConfigureAwait(false);

            var run = new ChangeRun(attempt, new(entry.Name, table), edit, new(table.Location, table.Schema));
            if ((edit.FindVersion(table) ?? await TryCommitAsync(run, operation, prepare, stop).ConfigureAwait(false)) is { } version)
            {
                var counts = RowCounts.Of(await table.Log.ReadCommitAsync(version, stop).ConfigureAwait(false));

                // A stream merges its own files. Another engine's changes of its table would conflict with a merge.
                if (counts.Inserted > 0 && epoch is null && entry.IsManaged)
                    await smallFiles.MergeAsync(entry, edit.Added.Count, stop).ConfigureAwait(false);

                return (entry.Name, version, counts);
            }

            await table.TryDeleteAsync(edit.Uploaded).ConfigureAwait(false);
            attempt.Warnings.Clear();
            attempt.Plan = null;
        }

        throw new TableException(
            $"Other writers changed the rows of {name} that this statement reads, {MaxRuns} times. It had no effect: run it again.");
    }

    private async Task<long?> TryCommitAsync(ChangeRun run, string operation, Func<ChangeRun, Task> prepare, CancellationToken stop)
    {
        var (table, reads) = (run.Target.Table, run.Target.Reads);
        TableSubset.ThrowIfUnwritable(table);
        await table.Store.CheckWritableAsync(stop).ConfigureAwait(false);
        try
        {
            await prepare(run).ConfigureAwait(false);
            run.Edit.Check();
            await run.Attempt.WaitForPermitAsync(isIdempotent: true, stop).ConfigureAwait(false);
        }
        catch
        {
            await table.TryDeleteAsync(run.Edit.Uploaded).ConfigureAwait(false);
            if (reads.Count > 0)
                await run.Destination.DeleteExceptAsync(stores, [], CancellationToken.None).ConfigureAwait(false);

            throw;
        }

        var wasRead = reads.Count == 0 ? null : FileSkipping.MayMatch(table.Schema, reads);
        return await run.Edit.TryCommitAsync(operation, wasRead, run.Attempt.ReadsTables, stop).ConfigureAwait(false);
    }
}
