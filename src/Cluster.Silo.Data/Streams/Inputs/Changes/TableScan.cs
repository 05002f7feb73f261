using System.Runtime.CompilerServices;
using System.Text.Json;
using Cluster.Silo.Streams.Inputs.Postgres;
using Cluster.Streams;
using Cluster.Streams.Pipelines;
using Npgsql;

namespace Cluster.Silo.Streams.Inputs.Changes;

/// <summary>Reads the rows of a snapshot as text. The server compares their keys, since only it knows every type and collation.</summary>
internal static class TableScan
{
    private const string FindRewritten = "SELECT 1 FROM pg_class WHERE oid = ANY($1::oid[]) AND relfilenode <> pg_relation_filenode(oid)";

    /// <summary>Locks a table. TRUNCATE and ALTER TABLE ignore snapshots, so returns false if one has come first.</summary>
    public static async Task<bool> TryLockAsync(NpgsqlConnection snapshot, ReplicatedTable table, CancellationToken cancellationToken)
    {
        await snapshot.ExecuteAsync($"SELECT FROM {table.Table.Quoted} LIMIT 0", [], cancellationToken);
        return await snapshot.FindAsync(FindRewritten, [table.LeafIds], cancellationToken) is null;
    }

    /// <summary>Reads the rows after a key, in the order of their keys. A table without a key is read by one query.</summary>
    public static async IAsyncEnumerable<List<LoggedChange>> ReadAsync(
        NpgsqlConnection snapshot, ReplicatedTable table, string[]? after, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var order = List(table.Keys, (key, _) => $"t.{key.Column.Quoted}");
        var page = table.Keys is [] ? "" : $"ORDER BY {order} LIMIT {ChangeLog.MaxRows}";
        int count;
        do
        {
            await using var select = snapshot.Command(
                $"SELECT {List(table.Columns, (read, _) => $"t.{read.Column.Quoted}")} FROM {table.Table.Quoted} t "
                    + (after is null ? "" : $"WHERE ({order}) > ({List(table.Keys, (key, i) => $"${i + 1}{key.Cast}")}) ") + page,
                [.. after ?? []]);
            select.AllResultTypesAreUnknown = true;
            await using var reader = await select.ExecuteReaderAsync(cancellationToken);
            var (rows, size) = (new List<LoggedChange>(), 0L);
            for (count = 0; await reader.ReadAsync(cancellationToken); count++)
            {
                if (size >= ChangeLog.MaxText || rows.Count == ChangeLog.MaxRows)
                {
                    yield return rows;
                    (rows, size) = ([], 0);
                }

                rows.Add(new LoggedChange(null, [.. table.Columns.Select((_, i) => reader.IsDBNull(i) ? null : reader.GetString(i))]));
                size += rows[^1].Size;
            }

            after = count == 0 ? null : Array.ConvertAll(rows[^1].After![..table.Keys.Length], value => value!);
            yield return rows;
        }
        while (count == ChangeLog.MaxRows && table.Keys is not []);
    }

    /// <summary>Returns the rows whose keys are at most a given one. <paramref name="casts"/> has the key columns' casts.</summary>
    public static async Task<List<string?[]>> UpToAsync(
        NpgsqlConnection connection, string[] casts, List<string?[]> rows, string[] lastKey, CancellationToken cancellationToken)
    {
        var found = await connection.QueryAsync(
            $"SELECT u.n::int FROM {Unnest(casts)} WHERE ({List(casts, (cast, i) => $"u.c{i}{cast}")}) "
                + $"<= ({List(casts, (cast, i) => $"${casts.Length + i + 1}{cast}")})",
            [.. lastKey.Select((_, i) => rows.ConvertAll(row => row[i])), .. lastKey], cancellationToken);
        return found.ConvertAll(number => rows[(int)number[0]! - 1]);
    }

    public static DeadLetter LetterOf(string table, string[] columns, int keys, string?[] row, string error) => new(
        JsonSerializer.Serialize(columns.Zip(row).ToDictionary(), EventJson.Shared),
        string.Join(", ", columns.Take(keys).Select((key, i) => $"{key} {row[i]}").Prepend(table)),
        error);

    public static string List<T>(T[] some, Func<T, int, string> write) => string.Join(", ", some.Select(write));

    /// <summary>The table <c>u</c>, with a column from each parameter and the row number <c>n</c>.</summary>
    public static string Unnest<T>(T[] columns) =>
        $"unnest({List(columns, (_, i) => $"${i + 1}")}) WITH ORDINALITY u ({List(columns, (_, i) => $"c{i}")}, n)";
}
