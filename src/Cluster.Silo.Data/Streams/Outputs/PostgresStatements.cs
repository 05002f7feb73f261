using Cluster.Silo.Streams.Inputs.Postgres;

namespace Cluster.Silo.Streams.Outputs;

/// <summary>The statements that write to a table. Each parameter is the values of a column, as an array of text.</summary>
internal sealed class PostgresStatements(PostgresTable table, PostgresColumn[] columns, PostgresColumn[] keys)
{
    public IReadOnlyList<PostgresColumn> Columns => columns;

    /// <summary>The indexes of the keys among the columns.</summary>
    public int[] Keys { get; } = [.. keys.Select(key => Array.IndexOf(columns, key))];

    /// <summary>Inserts or replaces rows. The server checks lengths and domains when it assigns a value; a cast would cut text.</summary>
    public string Insert()
    {
        var changed = columns.Except(keys).Select(column => $"{column.Quoted} = excluded.{column.Quoted}").ToArray();
        var action = changed.Length == 0 ? "NOTHING" : $"UPDATE SET {string.Join(", ", changed)}";
        return $"INSERT INTO {table.Quoted} ({Names(columns)}) SELECT {string.Join(", ", columns.Select(Value))} FROM {Items(columns)}"
            + (keys.Length == 0 ? "" : $" ON CONFLICT ({Names(keys)}) DO {action}");
    }

    /// <summary>Deletes rows by their keys. The form that finds NULL, too, is slower.</summary>
    public string Delete(bool withNulls) => $"DELETE FROM {table.Quoted} t USING {Items(keys)} WHERE " + string.Join(" AND ", keys.Select(
        (key, i) => $"(t.{key.Quoted} = {Value(key, i)}::{key.Rounded}"
            + (withNulls ? $" OR t.{key.Quoted} IS NULL AND item.c{i} IS NULL)" : ")")));

    private static string Names(PostgresColumn[] some) => string.Join(", ", some.Select(column => column.Quoted));

    /// <summary>Read as <c>timestamp</c>, a time would lose its offset. The transaction's time zone is UTC.</summary>
    private static string Value(PostgresColumn column, int index) =>
        $"item.c{index}::{column.Type.Replace("timestamp without time zone", "timestamptz", StringComparison.Ordinal)}";

    private static string Items(PostgresColumn[] some) =>
        $"unnest({string.Join(", ", some.Select((_, i) => $"${i + 1}"))}) AS item({string.Join(", ", some.Select((_, i) => $"c{i}"))})";
}
