using System.Text;
using Cluster.Data.Pipelines;
using Cluster.Formats;
using Cluster.Silo.Data.Results;
using Cluster.Silo.Files;
using Cluster.Silo.Streams.Inputs.Postgres;
using Cluster.Streams;
using Microsoft.Extensions.Configuration;
using Npgsql;

namespace Cluster.Silo.Streams.Outputs;

/// <summary>Writes an epoch's items and its number in one transaction. The number detects a republished epoch.</summary>
/// <remarks>With <c>fields</c>, each item is an array with the text of those columns.</remarks>
internal sealed class PostgresSink<T>(PostgresOutput<T> table, StreamOutput output, IConfiguration configuration, SqlField[]? fields = null)
    : IKeyedSink<T>, IRemembersResults
{
    private const int RowsPerStatement = 10_000;

    private const string Savepoint = "items";

    private const string FindWritable = """
        SELECT attname FROM pg_attribute
        WHERE attrelid = $1::regclass AND attnum > 0 AND NOT attisdropped AND attgenerated = '' AND attidentity <> 'a'
        """;

    private readonly IReadOnlyList<BoundMember> _computed = fields is null ? RecordBinder.Of(typeof(T)).Computed : [];
    private readonly string _connection = PostgresTable.ConnectionString(configuration, table.Database);
    private readonly IReadOnlyList<BoundMember> _members = fields is null ? RecordBinder.Of(typeof(T)).Stored : [];
    private readonly PostgresEpochs _epochs = new(output);
    private readonly PostgresText _text = new();
    private Func<object, string?>[] _writers = [];

    public bool Appends => table.Keys is null or [];

    /// <summary>Checks the table, its columns and its unique index, without writing a row.</summary>
    public async Task CheckAsync(CancellationToken cancellationToken)
    {
        await using var connection = await ConnectAsync(cancellationToken);
        var statements = await PlanAsync(connection, cancellationToken);
        try
        {
            object[] none = [.. statements.Columns.Select(_ => Array.Empty<string>())];
            await connection.ExecuteAsync($"EXPLAIN {statements.Insert()}", none, cancellationToken);
        }
        catch (PostgresException e)
        {
            throw new ResultException($"The table {table.Table} rejects the results: {Reason(e)}{Remedy(e)}", e);
        }
    }

    public async ValueTask<long> LastPublishedAsync(CancellationToken cancellationToken)
    {
        await using var connection = await ConnectAsync(cancellationToken);
        await PlanAsync(connection, cancellationToken);
        return await _epochs.LastAsync(connection, cancellationToken);
    }

    public async Task<string?> FindEarlierResultsAsync(CancellationToken cancellationToken)
    {
        if (!Appends)
            return null;

        try
        {
            await using var connection = await ConnectAsync(cancellationToken);
            var found = await PostgresTable.FindAsync(connection, table.Table, cancellationToken);
            var hasRows = found is not null && await _epochs.HasAnyAsync(connection, cancellationToken)
                && await connection.FindAsync($"SELECT true FROM {found.Quoted} LIMIT 1", [], cancellationToken) is true;
            return hasRows ? $"The table {table.Table} in PostgreSQL" : null;
        }
        catch (NpgsqlException)
        {
            // A stream may start before its database does, and needs no right to read its table.
            return null;
        }
    }

    public ValueTask PublishAsync(long epoch, IReadOnlyList<T> items, CancellationToken cancellationToken) =>
        PublishAsync(epoch, items, [], cancellationToken);

    public async ValueTask PublishAsync(long epoch, IReadOnlyList<T> items, IReadOnlyList<T> removed, CancellationToken cancellationToken)
    {
        if (items.Count + removed.Count == 0)
            return;

        // Types can change between two epochs. With the old ones, the statements would round values, and delete the wrong keys.
        await using var connection = await ConnectAsync(cancellationToken);
        var statements = await PlanAsync(connection, cancellationToken);
        await using var transaction = await connection.BeginTransactionAsync(cancellationToken);
        try
        {
            if (await _epochs.TryAdvanceAsync(connection, epoch, cancellationToken))
            {
                // A deferred constraint would fail at the commit, where no row can be blamed.
                await connection.ExecuteAsync("SET LOCAL TIME ZONE 'UTC'; SET CONSTRAINTS ALL IMMEDIATE", [], cancellationToken);
                await WriteAsync(transaction, statements, items, removed, cancellationToken);
            }
        }
        catch (PostgresException e) when (e.SqlState is ['2' or '4', '2' or '3', ..])
        {
            // The table lacks a column, an index or a privilege, or a foreign key holds a row.
            throw new ResultException($"The table {table.Table} rejects epoch {epoch} of {output}: {Reason(e)}{Remedy(e)}", e);
        }

        await transaction.CommitAsync(cancellationToken);
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    private static string Reason(PostgresException e) => $"{e.MessageText}.{(e.Detail is { } detail ? $" {detail}" : "")}";

    /// <summary>Runs a statement for a batch of rows. After an error, bisects the batch to find each row that the server rejects.</summary>
    private static async Task<List<(int Index, PostgresException Error)>> RunAsync(
        NpgsqlTransaction transaction, string sql, Row[] rows, Func<PostgresException, bool> isRowsFault,
        CancellationToken cancellationToken)
    {
        // A statement can replace a row only once. Bisecting separates keys that only the server finds equal, such as 1.0 and 1.00.
        var sent = rows[0].Key is null ? rows : [.. rows.GroupBy(row => row.Key).Select(same => same.Last()).OrderBy(row => row.Index)];
        object[] columns = [.. rows[0].Values.Select((_, column) => Array.ConvertAll(sent, row => row.Values[column]))];
        await transaction.SaveAsync(Savepoint, cancellationToken);
        try
        {
            await transaction.Connection!.ExecuteAsync(sql, columns, cancellationToken);
            await transaction.ReleaseAsync(Savepoint, cancellationToken);
            return [];
        }
        catch (PostgresException e) when (isRowsFault(e) || (e.SqlState == PostgresErrorCodes.CardinalityViolation && rows.Length > 1))
        {
            await transaction.Connection!.ExecuteAsync($"ROLLBACK TO {Savepoint}; RELEASE {Savepoint}", [], cancellationToken);
            if (rows is [var only])
                return [(only.Index, e)];
        }

        var first = await RunAsync(transaction, sql, rows[..(rows.Length / 2)], isRowsFault, cancellationToken);
        return [.. first, .. await RunAsync(transaction, sql, rows[(rows.Length / 2)..], isRowsFault, cancellationToken)];
    }

    private string Remedy(PostgresException e) =>
        e.SqlState == PostgresErrorCodes.InvalidColumnReference ? $" Create a unique index on ({string.Join(", ", table.Keys!)})." : "";

    private async Task WriteAsync(
        NpgsqlTransaction transaction, PostgresStatements statements, IReadOnlyList<T> items, IReadOnlyList<T> removed,
        CancellationToken cancellationToken)
    {
        var rows = RowsOf(items, statements.Keys).ToList();
        var kept = removed.Count == 0 ? [] : rows.Select(row => row.Key).ToHashSet();
        var keys = RowsOf(removed, statements.Keys)
            .Select(row => row with { Values = Array.ConvertAll(statements.Keys, key => row.Values[key]) });
        var keyColumns = Array.ConvertAll(statements.Keys, key => statements.Columns[key]);
        foreach (var some in keys.Where(key => key.FaultIn(keyColumns) is null).GroupBy(key => key.Values.Contains(null)))
        {
            // A unique index lets no item replace a row with NULL in its key. A key that its column cannot hold has no row.
            foreach (var chunk in some.Where(key => some.Key || !kept.Contains(key.Key)).Chunk(RowsPerStatement))
                await RunAsync(transaction, statements.Delete(some.Key), chunk, e => e.SqlState is ['2', '2', ..], cancellationToken);
        }

        var refusal = $"The table {table.Table} rejects the row:";
        var refused = new SortedDictionary<int, string>(rows.Select(row => (row.Index, Fault: row.FaultIn(statements.Columns)))
            .Where(row => row.Fault is not null).ToDictionary(row => row.Index, row => $"{refusal} {row.Fault}"));
        foreach (var chunk in rows.Where(row => !refused.ContainsKey(row.Index)).Chunk(RowsPerStatement))
        {
            foreach (var (index, error) in await RunAsync(transaction, statements.Insert(), chunk, IsRowsFault, cancellationToken))
                refused.Add(index, $"{refusal} {Reason(error)}");
        }

        if (refused.Count > 0)
            throw new BadResultsException(refused);

        // Bad values, violated constraints, entries too large for an index. A required column without a property is the table's fault.
        bool IsRowsFault(PostgresException e) => e is { SqlState: PostgresErrorCodes.NotNullViolation, ColumnName: { } name }
            ? statements.Columns.Any(column => column.Name == name)
            : e.SqlState is ['2', '2' or '3', ..] or PostgresErrorCodes.ProgramLimitExceeded;
    }

    private async Task<NpgsqlConnection> ConnectAsync(CancellationToken cancellationToken)
    {
        var connection = new NpgsqlConnection(_connection);
        await connection.OpenAsync(cancellationToken);
        return connection;
    }

    private async Task<PostgresStatements> PlanAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        var found = await PostgresTable.FindAsync(connection, table.Table, cancellationToken) ?? throw new ResultException(
            $"The database {connection.Database} has no table {table.Table}. "
            + await SuggestTableAsync(connection, cancellationToken));
        List<BoundMember> members = [.. _members, .. await FindComputedAsync(connection, found, cancellationToken)];
        var columns = (fields?.Select(one => found.Column(one.Name)) ?? members.Select(found.Column)).ToArray();
        var keys = (table.Keys ?? []).Select(found.Column).ToArray();
        if (keys.Except(columns).FirstOrDefault() is { } missing)
            throw new ResultException($"The items for {table.Table} have no property for its key {missing.Name}.");

        var rowType = await PostgresType.FindAsync(connection, found, cancellationToken);
        var types = columns.Take(members.Count).Select(column => rowType.Field(column.Name).Type).ToList();
        _writers = [.. members.Zip(types, _text.WriterOf)];
        await PostgresEpochs.PrepareAsync(connection, cancellationToken);
        return new(found, columns, keys);
    }

    /// <summary>The computed properties that have a column, unless the server or a stored property fills it.</summary>
    private async Task<IEnumerable<BoundMember>> FindComputedAsync(
        NpgsqlConnection connection, PostgresTable found, CancellationToken cancellationToken)
    {
        var writable = _computed.Count == 0 ? [] : await connection.QueryAsync(FindWritable, [found.Quoted], cancellationToken);
        var free = writable.Select(row => $"{row[0]}").Except(_members.Select(member => found.Column(member).Name)).ToList();
        return _computed.Where(property => ColumnNames.Find(property.NameIn(free), free, out _) >= 0);
    }

    private async Task<string> SuggestTableAsync(NpgsqlConnection connection, CancellationToken cancellationToken) => fields is null
        ? "Create it, for example so: "
            + await PostgresTableSuggestion.WriteAsync(
                connection, table.Table, [.. _members, .. _computed.Where(property => CsvLine.IsValue(property.Type))],
                table.Keys ?? [], cancellationToken)
        : $"Create it, with columns for {string.Join(", ", fields.Select(one => $"{one.Name} {one.Type}"))}."
            + (table.Keys is { Count: > 0 } keys ? $" It needs a unique index on ({string.Join(", ", keys)})." : "");

    private IEnumerable<Row> RowsOf(IReadOnlyList<T> items, int[] keys) => items.Select((item, index) =>
    {
        var values = item as string?[] ?? Array.ConvertAll(_writers, write => write(item!));
        return new Row(index, values, keys.Length == 0 ? null : string.Concat(keys.Select(key => $"{values[key]?.Length}:{values[key]}")));
    });

    /// <summary>An item's values as text, and its keys as one string if the table has any.</summary>
    private sealed record Row(int Index, string?[] Values, string? Key)
    {
        /// <summary>Why the values cannot be written to their columns, although the server may not say so; null if they can.</summary>
        public string? FaultIn(IReadOnlyList<PostgresColumn> columns) => IsText
            ? columns.Zip(Values, PostgresLoss.Of).FirstOrDefault(loss => loss is not null)
            : "text cannot hold NUL or half a surrogate pair.";

        /// <summary>Whether the values can be sent. Half a surrogate pair does not survive encoding.</summary>
        private bool IsText => Array.TrueForAll(Values, value => !value.AsSpan().Contains('\0')
            && (!value.AsSpan().ContainsAnyInRange('\ud800', '\udfff')
                || Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(value!)) == value));
    }
}
