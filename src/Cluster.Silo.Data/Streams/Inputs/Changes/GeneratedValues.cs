using Cluster.Silo.Streams.Inputs.Postgres;
using Npgsql;

namespace Cluster.Silo.Streams.Inputs.Changes;

/// <summary>How a generated column gets its values.</summary>
/// <param name="Id">Changes with the expression, but not with the names in it.</param>
/// <param name="Inputs">The names of the columns that it reads.</param>
/// <param name="Expressions">The SQL for the table and for each partition, which can have its own.</param>
internal sealed record Generation(string Id, string[] Inputs, Dictionary<uint, string> Expressions);

/// <summary>The server cannot compute a generated column for a changed row.</summary>
internal sealed class GenerationException(string message, Exception cause) : InvalidOperationException(message, cause);

/// <summary>
/// Has the server compute the generated columns that its log lacks: all before version 18, and virtual ones. Their expressions are
/// immutable and read only their own row, so a logged row gives the value that the table had.
/// </summary>
internal static class GeneratedValues
{
    /// <summary>Stands for a value to compute. No text of PostgreSQL has a NUL.</summary>
    public const string Missing = "\0\0";

    /// <summary>The text of an expression lacks the cast to its column's type. Only its tree has its inputs on every version.</summary>
    private const string FindExpressions = """
        SELECT attname::text, adrelid, d.oid, format('(%s)::%s', pg_get_expr(adbin, adrelid), format_type(atttypid, atttypmod)),
          ARRAY(SELECT i.attname::text FROM pg_attribute i
            WHERE i.attrelid = adrelid AND i.attnum > 0 AND strpos(adbin::text, ':varattno ' || i.attnum || ' ') > 0 ORDER BY i.attnum)
        FROM pg_attrdef d JOIN pg_attribute ON attrelid = adrelid AND attnum = adnum
        WHERE adrelid = ANY($1::oid[]) AND attgenerated <> '' ORDER BY array_position($1::oid[], adrelid)
        """;

    /// <summary>Returns the generated columns by their names. <paramref name="relations"/> has a table and then its partitions.</summary>
    public static async Task<Dictionary<string, Generation>> FindAsync(
        NpgsqlConnection connection, IEnumerable<uint> relations, CancellationToken cancellationToken)
    {
        var rows = await connection.QueryAsync(FindExpressions, [relations.Select(id => (long)id).ToArray()], cancellationToken);
        return rows.GroupBy(row => $"{row[0]}").ToDictionary(same => same.Key, same => new Generation(
            ReplicatedTable.Hash(same.DistinctBy(row => row[3]).Select(row => row[2])),
            [.. same.SelectMany(row => (string[])row[4]!).Distinct()],
            same.ToDictionary(row => (uint)row[1]!, row => $"{row[3]}")));
    }

    /// <summary>Returns the complete row for each whole row of some changes, which other sessions must already see.</summary>
    /// <param name="connection">A connection to the source.</param>
    /// <param name="table">The table.</param>
    /// <param name="changes">Its changes.</param>
    /// <param name="arrange">Puts a logged row in the order of <see cref="ReplicatedTable.WithInputs"/>, or returns null.</param>
    /// <param name="borrowed">Gets the rows whose inputs come from the table.</param>
    /// <param name="cancellationToken">Cancels the queries.</param>
    /// <exception cref="GenerationException">An expression fails for a row, or the table has changed since it was read.</exception>
    public static async Task<Dictionary<string?[], string?[]>> CompleteAsync(
        NpgsqlConnection connection, ReplicatedTable table, IEnumerable<LoggedChange> changes,
        Func<LoggedChange, string?[], string?[]?> arrange, BorrowedInputs borrowed, CancellationToken cancellationToken)
    {
        var rows = (
            from change in changes
            from logged in new[] { change.IsWhole ? change.Before : null, change.After }.OfType<string?[]>()
            let values = arrange(change, logged)
            where values is not null
            select (Relation: change.Relations![0], Logged: logged, Values: values)).ToList();
        var columns = table.WithInputs;
        foreach (var (place, column) in columns.Index().Where(one => one.Item.Generation is not null))
        {
            var inputs = Array.ConvertAll(column.Generation!.Inputs, name => Array.FindIndex(columns, read => read.Column.Name == name));
            var groups = rows.Where(row => row.Values[place] == Missing).GroupBy(
                row => (row.Relation, Unchanged: string.Concat(inputs.Select(i => row.Values[i] == ChangeLog.Unchanged ? '1' : '0'))),
                row => row.Values);
            foreach (var same in groups.ToList())
                await ComputeAsync(connection, table, same.Key.Relation, place, inputs, [.. same], borrowed, cancellationToken);
        }

        return rows.ToDictionary(row => row.Logged, row => row.Values);
    }

    /// <summary>
    /// The log lacks a large input that an update left unchanged. If it is the only input, the value is unchanged too. Otherwise the
    /// table supplies it. If the row has since lost that input or its key, the log has a later change that corrects the value.
    /// </summary>
    private static async Task ComputeAsync(
        NpgsqlConnection connection, ReplicatedTable table, uint relation, int place, int[] inputs, List<string?[]> rows,
        BorrowedInputs borrowed, CancellationToken cancellationToken)
    {
        var (columns, unchanged) = (table.WithInputs, Array.FindAll(inputs, i => rows[0][i] == ChangeLog.Unchanged));
        rows.ForEach(row => row[place] = ChangeLog.Unchanged);
        if (inputs.Length == 1 && unchanged.Length == 1)
            return;

        if (unchanged is not [])
            borrowed.Add(relation, [.. table.Keys.Select((_, i) => NameOf(i))], unchanged.Select(NameOf), rows);

        // The place of the column itself gives the rows a parameter even if the expression has no input.
        int[] keys = unchanged is [] ? [] : [.. Enumerable.Range(0, table.Keys.Length)];
        int[] sent = [.. keys.Union(inputs.Except(unchanged)).Union([place])];
        var values = inputs.Select(i => $"{(unchanged.Contains(i) ? Stored(i) : Logged(i))} AS {columns[i].Column.Quoted}")
            .Append(FormattableString.Invariant($"'{relation}'::oid AS tableoid"));
        var join = keys is [] ? ""
            : $" JOIN {table.Table.Quoted} t ON {string.Join(" AND ", keys.Select(i => $"{Stored(i)} = {Logged(i)}"))}";
        var expression = columns[place].Generation!.Expressions[relation];
        try
        {
            await using var select = connection.Command(
                $"SELECT u.n, (SELECT {expression} FROM (SELECT {string.Join(", ", values)}) r) FROM {TableScan.Unnest(sent)}{join}",
                [.. sent.Select(i => rows.ConvertAll(row => i == place ? null : row[i]))]);
            select.UnknownResultTypeList = [false, true];
            await using var reader = await select.ExecuteReaderAsync(cancellationToken);
            while (await reader.ReadAsync(cancellationToken))
                rows[(int)reader.GetInt64(0) - 1][place] = await reader.IsDBNullAsync(1, cancellationToken) ? null : reader.GetString(1);
        }
        catch (PostgresException e) when (!e.IsTransient)
        {
            throw new GenerationException(
                $"The generated column {columns[place].Column.Name} of {table.Table.Quoted} cannot be computed: {e.MessageText}.", e);
        }

        string NameOf(int i) => columns[i].Column.Name;

        string Stored(int i) => $"t.{columns[i].Column.Quoted}";

        string Logged(int i) => FormattableString.Invariant($"u.c{Array.IndexOf(sent, i)}{columns[i].Cast}");
    }
}
