using System.Text.Json;
using Cluster.Sql.Protocol;

namespace Cluster.Query;

/// <summary>
/// Reads JSON with each number as the file writes it. DuckDB's parser makes 1.10 a double even for a text column, so numbers become
/// strings before it sees them. A Unicode noncharacter marks those strings, so that an object that is read as text gets its numbers back.
/// </summary>
internal static class JsonText
{
    private const string Record = "\"cluster record\"";
    private const string File = "\"cluster file\"";
    private const string Mark = "\uFDD0";

    /// <summary>Two control characters, which JSON cannot contain, enclose each number. After a string they enclose nothing.</summary>
    private const string Quoted = $"""
        replace(replace(replace(
            regexp_replace(json::VARCHAR, '("(?:[^"\\]|\\.)*")|(-?\d[\d.eE+-]*)', '\1' || chr(1) || '\2' || chr(2), 'g'),
            chr(1) || chr(2), ''), chr(1), '"{Mark}'), chr(2), '"')
        """;

    /// <param name="group">A call of <c>read_json_objects</c>, for files all of whose records were inspected.</param>
    /// <param name="columns">The columns that its select list needs.</param>
    /// <param name="partitions">The columns that folders give.</param>
    public static TableReading Reading(FileGroup group, List<ResultColumn> columns, IReadOnlyList<ResultColumn> partitions)
    {
        var types = columns.ToDictionary(column => column.Name, column => new SqlType(column.Type));
        var structure = JsonSerializer.Serialize(
            types.ToDictionary(type => type.Key, type => type.Value.With(leaf => leaf.Text == "JSON" ? "JSON" : ColumnReading.Text)));
        var values = TableReading.Select(
            columns.Select(column => (column.Name,
                $"({types[column.Name].Convert($"{Record}[{SqlText.Quoted(column.Name)}]", Unmarked)})::{column.Type}")),
            partitions);
        return new TableReading([group])
        {
            IsDivisible = false,
            FileName = File,
            From = call => $"(SELECT {values}, {File} FROM "
                + $"(SELECT *, filename AS {File}, json_transform({Quoted}, {SqlText.Quoted(structure)}) AS {Record} FROM {call}))",
        };
    }

    private static string Unmarked(SqlType leaf, string value) =>
        $"regexp_replace(ltrim({value}::VARCHAR, '{Mark}'), '\"{Mark}([^\"]*)\"', '\\1', 'g')::{leaf.Text}";
}
