using System.Collections.Concurrent;
using Cluster.Formats;
using Cluster.Silo.Sql.Statements;
using Cluster.Silo.Streams.Mirrors;
using Cluster.Silo.Streams.Sql;
using Cluster.Silo.Tables;
using Cluster.Sql.Protocol;
using Cluster.Streams;
using Cluster.Streams.Pipelines;
using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Streams.Outputs;

/// <summary>
/// Replaces rows of tables by key. The old rows are deleted and the new ones appended in one commit, so rows that change often gather in
/// small files.
/// </summary>
internal sealed class KeyedTables(
    ChangeStatements changes, TableStatements statements, TableWrites writes, TableMaintenance maintenance, TimeProvider time,
    ILogger<TableUpkeep> logger, RowMarker marker, DeletionCosts costs, CopyOwners owners)
{
    /// <summary>Each epoch may rewrite files, so a week of them would fill any store.</summary>
    private const string FileRetention = "interval 10 minutes";

    /// <summary>A compaction commits between two epochs of its table. Otherwise the epoch would lose its files, and run again.</summary>
    private readonly ConcurrentDictionary<string, SemaphoreSlim> _turns = new(StringComparer.OrdinalIgnoreCase);

    public static string ApplicationOf(StreamOutput output) => $"cluster-stream-{output}-{output.Life:N}";

    public static TableException Gone(string name) =>
        new($"The table {name} is gone, and a new one would lack the earlier rows. Create the stream again.");

    /// <summary>The condition that the row <c>t</c> has the key that the row <c>s</c> has as text, from some column on.</summary>
    /// <remarks>Without the cast, a key that has a type of PostgreSQL would refuse to be compared with a text.</remarks>
    public static string Match(IEnumerable<TableColumn> keys, int first = 0) => string.Join(" AND ", keys.Select((key, i) =>
        $"t.{SqlText.Identifier(key.Name)}{(key.QueryType == "VARCHAR" ? "::VARCHAR" : "")} "
            + $"IS NOT DISTINCT FROM s.c{first + i}::{key.SqlType}"));

    public TableUpkeep NewUpkeep() => new(maintenance, time, logger, statements.MergerFor(StatementAttempt.OfSilo()), TurnOf);

    /// <summary>Creates a table, unless it exists. Enables deletion vectors on request, also for an existing table.</summary>
    public async Task CreateAsync(string name, TableSchema schema, bool deletionVectors, CancellationToken cancellationToken)
    {
        if (await writes.BeginAsOwnerAsync(name, cancellationToken) is { Schema: null } write)
            await writes.CommitAsync(write with { FileRetention = FileRetention }, schema, [], cancellationToken);

        if (deletionVectors)
            await writes.EnableDeletionVectorsAsync(await FindAsync(name, cancellationToken), cancellationToken);
    }

    /// <summary>Names a stream in a table's log before its first epoch, so that queries get its warnings. One ID has one effect.</summary>
    public Task ClaimAsync(string name, StreamOutput output, string id, string warning, CancellationToken cancellationToken) =>
        CommitAsync(
            name, new($"{ApplicationOf(output)}-claim-{id}", 0),
            async run =>
            {
                await owners.ThrowIfOwnedAsync(name, run.Target.Table, output.Life, cancellationToken);
                run.Edit.Configure(CopyHeading.WarningSetting, warning);
            },
            cancellationToken);

    /// <summary>Makes a stream that is now stored the owner of a table that it has claimed.</summary>
    /// <exception cref="TableException">Another stream was first.</exception>
    public Task OwnAsync(string name, StreamOutput output, CancellationToken cancellationToken) =>
        PublishAsync(name, new($"{ApplicationOf(output)}-owner", 0), _ => Task.CompletedTask, cancellationToken);

    /// <exception cref="TableException">The table is missing.</exception>
    public async Task<TableWrite> FindAsync(string name, CancellationToken cancellationToken) =>
        await writes.BeginAsOwnerAsync(name, cancellationToken) is { Schema: not null } write
            ? write
            : throw Gone(name);

    /// <inheritdoc cref="ChangeStatements.PublishAsync"/>
    /// <exception cref="TableException">Another stream owns the table.</exception>
    public Task PublishAsync(string name, TransactionAction epoch, Func<ChangeRun, Task> prepare, CancellationToken cancellationToken)
    {
        return CommitAsync(name, epoch, PrepareAsync, cancellationToken);

        async Task PrepareAsync(ChangeRun run)
        {
            var table = run.Target.Table;
            var life = CopyOwners.LifeOf(epoch.AppId);
            var takesTable = life is not null && life != CopyOwners.LifeOf(table.State.Setting(CopyOwners.Setting));
            if (takesTable && await owners.FindRivalAsync(name, table, life!.Value, cancellationToken) is { } refusal)
                throw new TableException(refusal);

            await prepare(run);
            if (!takesTable)
                return;

            // A change of the settings conflicts with any other, so only one of two such commits succeeds.
            run.Edit.Configure(CopyOwners.Setting, epoch.AppId);
            if (table.State.WritesVectors)
                run.Edit.GuardVectors();
        }
    }

    /// <summary>Deletes the rows with some keys, which are <see cref="TextValues"/>. Call it at most once in a run.</summary>
    public Task DeleteAsync(ChangeRun run, TableColumn[] columns, IReadOnlyCollection<byte[]> keys, CancellationToken cancellationToken)
    {
        // The range lets the statement skip files by their statistics.
        var numbers = TableTypes.IsInteger(columns[0].Type) ? keys.Select(key => TextValues.TimeOf(key)).ToList() : [];
        var range = numbers.Count == 0 || numbers.Contains(long.MaxValue)
            ? ""
            : FormattableString.Invariant($" AND t.{SqlText.Identifier(columns[0].Name)} BETWEEN {numbers.Min()} AND {numbers.Max()}");
        return UseAsync(run, run.Target.Files.Count == 0 ? [] : keys, columns.Length, DeleteAsync, cancellationToken);

        async Task DeleteAsync(string rows)
        {
            var (name, condition, added) = (SqlText.Identifier(run.Target.TableName), $"{Match(columns)}{range}", run.Edit.Added.Count);
            if (!await marker.TryDeleteAsync(run, rows, condition, cancellationToken))
                await RunAsync(run, $"DELETE FROM {name} t USING {rows} WHERE {condition}", cancellationToken);

            costs.Note(run, rewritten: run.Edit.Added.Skip(added).Sum(file => file.Length));
        }
    }

    /// <summary>
    /// Runs a statement over some rows, if there are any. It reads them as the strings <c>s.c0</c>, <c>s.c1</c> and so on.
    /// </summary>
    public Task RunAsync(
        ChangeRun run, IReadOnlyCollection<byte[]> rows, int columns, Func<string, string> statement, CancellationToken stop) =>
            UseAsync(run, rows, columns, from => RunAsync(run, statement(from), stop), stop);

    public Task RunAsync(ChangeRun run, string statement, CancellationToken cancellationToken) =>
        changes.PrepareAsync(
            (RowChange)StatementParser.Parse(run.Attempt.Order.Question with { Text = statement }), run, cancellationToken);

    private async Task CommitAsync(string name, TransactionAction version, Func<ChangeRun, Task> prepare, CancellationToken stop)
    {
        using var turn = await SemaphoreTurn.TakeAsync(TurnOf(name), stop);
        await Task.Run(() => changes.PublishAsync(name, version, prepare, stop), stop);
    }

    private SemaphoreSlim TurnOf(string name) => _turns.GetOrAdd(name, _ => new(1));

    private static async Task UseAsync(
        ChangeRun run, IReadOnlyCollection<byte[]> rows, int columns, Func<string, Task> use, CancellationToken cancellationToken)
    {
        if (rows.Count == 0)
            return;

        using var file = new TextParquet(columns, rows.Count);
        foreach (var (number, row) in rows.Index())
            file.AddValues(0, number, row);

        // With the name of a data file, a vacuum deletes it after a crash.
        var table = run.Target.Table;
        var key = table.Log.Root + TablePartitions.NewPath(table.Store, table.Log.Root, [], new Dictionary<string, string?>());
        await table.Store.PutAsync(key, file.Complete(), cancellationToken);
        try
        {
            var path = SqlText.Quoted(SqlText.WithoutWildcards(table.Store.PathOf(key)));
            await use($"read_parquet({path}, hive_partitioning = false) s");
        }
        finally
        {
            await table.Store.DeleteAsync(key, CancellationToken.None);
        }
    }
}
