using System.Text.Json;
using Cluster.Formats;
using Cluster.Silo.Security;
using Cluster.Silo.Sql.Workers;
using Cluster.Silo.Stores;
using Cluster.Silo.Tables;
using Cluster.Sql;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Statements;

/// <summary>Runs the statements that add and remove names without writing rows.</summary>
internal sealed class CatalogStatements(
    TableCatalog catalog, QueryRunner queries, QueryWorkers workers, FileStores stores, WriteRules rules, TimeProvider time)
{
    private const int MaxAttempts = 40;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    /// <summary>Applies IF NOT EXISTS to a statement that fails if the name is taken.</summary>
    public async Task<SqlStatementResult> UnlessKeptAsync(
        string name, IfExists ifExists, StatementAttempt attempt, Func<Task<SqlStatementResult>> create, CancellationToken stop)
    {
        var kept = new SqlStatementResult { Message = $"{name} already exists, and was not changed." };
        try
        {
            return await IsKeptAsync().ConfigureAwait(false) ? kept : await create().ConfigureAwait(false);
        }
        catch (TableException) when (ifExists == IfExists.Keep)
        {
            // The statement that won the race for the first commit adds the name to the catalog shortly afterward.
            for (var look = 1; !await IsKeptAsync().ConfigureAwait(false); look++)
            {
                if (!attempt.IsPermitted || look == MaxAttempts)
                    throw;

                await Task.Delay(Pause, time, stop).ConfigureAwait(false);
            }

            return kept;
        }

        async Task<bool> IsKeptAsync() =>
            ifExists == IfExists.Keep && await catalog.FindAsync(name, stop).ConfigureAwait(false) is not null;
    }

    public async Task<SqlStatementResult> AttachAsync(AttachTable table, StatementAttempt attempt, CancellationToken stop)
    {
        CheckAccess(table.Name, table.Location, attempt);
        if (await catalog.FindAsync(table.Name, stop).ConfigureAwait(false) is { } replaced)
            CheckAccess(table.Name, replaced.Location, attempt);

        await attempt.WaitForPermitAsync(isIdempotent: true, stop).ConfigureAwait(false);
        var replaces = table.IfExists == IfExists.Replace;
        await catalog.AttachAsync(table.Name, table.Location, replaces, attempt.OperationId, stop, Recheck(attempt)).ConfigureAwait(false);
        return new SqlStatementResult { Message = $"Created the table {table.Name} for the files in {table.Location}." };
    }

    public async Task<SqlStatementResult> CreateViewAsync(CreateView view, StatementAttempt attempt, CancellationToken stop)
    {
        CheckAccess(view.Name, null, attempt);
        var answer = await queries.RunAsync(view.Query with { Text = $"DESCRIBE (\n{view.Query.Text}\n)" }, stop).ConfigureAwait(false);
        var columns = SqlTable.Read(attempt.TableOf(answer)).Rows.Select(row => KeyValuePair.Create((string)row[0]!, (string)row[1]!))
            .ToList();
        if (columns.CountBy(column => column.Key, StringComparer.OrdinalIgnoreCase).FirstOrDefault(name => name.Value > 1).Key is { } twice)
            throw new SqlFailedException($"Several columns of the view are named {twice}. Rename them with AS.");

        await ThrowIfCycleAsync(view, stop).ConfigureAwait(false);
        var entry = new CatalogEntry(view.Name, null, view.Query.Text, IsManaged: false)
        {
            ViewFolder = view.Query.Folder,
            ViewColumns = columns,
        };
        await attempt.WaitForPermitAsync(isIdempotent: true, stop).ConfigureAwait(false);
        await catalog.CreateViewAsync(entry, view.IfExists == IfExists.Replace, attempt.OperationId, stop).ConfigureAwait(false);
        return new SqlStatementResult { Message = $"Created the view {view.Name}." };
    }

    public async Task<SqlStatementResult> DropAsync(DropName drop, StatementAttempt attempt, CancellationToken stop)
    {
        var entry = await catalog.FindAsync(drop.Name, stop).ConfigureAwait(false);
        CheckAccess(drop.Name, entry?.Location, attempt);
        if (entry is { IsManaged: true, Location: { } location })
            await stores.Resolve(location).Store.CheckWritableAsync(stop).ConfigureAwait(false);

        await attempt.WaitForPermitAsync(isIdempotent: true, stop).ConfigureAwait(false);
        var subject = $"{(drop.IsView ? "view" : "table")} {drop.Name}";
        var files = entry is { IsManaged: false, Location: not null } ? $" Its files remain in {entry.Location}." : "";
        return await catalog.DropAsync(drop.Name, drop.IsView, attempt.OperationId, stop, Recheck(attempt)).ConfigureAwait(false)
            ? new SqlStatementResult { Message = $"Dropped the {subject}.{files}" }
            : drop.MayBeAbsent ? new SqlStatementResult { Message = $"There is no {subject}." }
            : throw new SqlFailedException($"There is no {subject}. SHOW TABLES lists the tables and views.");
    }

    public async Task<SqlStatementResult> RenameAsync(RenameTable rename, StatementAttempt attempt, CancellationToken stop)
    {
        CheckAccess(rename.Name, (await catalog.FindAsync(rename.Name, stop).ConfigureAwait(false))?.Location, attempt);
        CheckAccess(rename.NewName, null, attempt);
        await attempt.WaitForPermitAsync(isIdempotent: true, stop).ConfigureAwait(false);
        await catalog.RenameAsync(rename.Name, rename.NewName, attempt.OperationId, Recheck(attempt), stop).ConfigureAwait(false);
        return new SqlStatementResult { Message = $"Renamed {rename.Name} to {rename.NewName}. Views and streams still use the old name." };
    }

    /// <summary>Checks the access rules for a table's folder. A name without one counts as the folder that a table would get.</summary>
    /// <exception cref="AccessDeniedException">The program may not write there.</exception>
    public void CheckAccess(string name, string? location, StatementAttempt attempt)
    {
        TableCatalog.CheckName(name);
        if (attempt.Program is not null)
        {
            var (store, key) = stores.Resolve($"{location?.TrimEnd('/') ?? TableWrites.ManagedRoot + name.ToLowerInvariant()}/");
            rules.Check(attempt.Program, store.Name, key);
        }
    }

    /// <summary>Another table can take the name while the statement waits for its permit.</summary>
    private Action<CatalogEntry> Recheck(StatementAttempt attempt) => entry =>
    {
        try
        {
            CheckAccess(entry.Name, entry.Location, attempt);
        }
        catch (AccessDeniedException e)
        {
            // After a permit, the client would report any other exception as an unknown outcome.
            throw new TableException(e.Message, e);
        }
    };

    /// <summary>Rejects a cyclic view. Validating its query misses the cycle, because that reads the view's old definition.</summary>
    private async Task ThrowIfCycleAsync(CreateView view, CancellationToken stop)
    {
        var unvisited = (await catalog.ListAsync(stop).ConfigureAwait(false))
            .ToDictionary(entry => entry.Name, entry => entry.ViewSql, StringComparer.OrdinalIgnoreCase);
        var pending = new Queue<(string Path, string Text)>([(view.Name, view.Query.Text)]);
        while (pending.TryDequeue(out var next))
        {
            var frame = await workers.AskAsync(view.Query with { Text = next.Text }, request => request with { OnlyNames = true }, stop)
                .ConfigureAwait(false);
            var found = frame.Kind == WorkerFrameKind.Names
                ? JsonSerializer.Deserialize<QueryNames>(frame.Content)!
                : throw new SqlFailedException(QueryWorkers.Answer(frame).Error!);
            foreach (var name in found.Names.Select(name => name.Table).OfType<string>())
            {
                if (name.Equals(view.Name, StringComparison.OrdinalIgnoreCase))
                    throw new SqlFailedException($"The view {view.Name} would read itself ({next.Path} -> {name}). Give it another name.");

                if (unvisited.Remove(name, out var text) && text is not null)
                    pending.Enqueue(($"{next.Path} -> {name}", text));
            }
        }
    }
}
