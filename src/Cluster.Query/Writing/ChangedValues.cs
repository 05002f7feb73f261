using Cluster.Sql.Protocol;
using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>Counts the values that an INSERT changes to fit their columns. A sequence counts them while the query runs.</summary>
internal sealed class ChangedValues(DuckDBConnection database)
{
    private readonly List<(TargetColumn Column, string Sequence)> _counters = [];

    /// <summary>DuckDB checks the range of these types before it rounds, so 2147483647.6 would become the least INTEGER.</summary>
    public static bool MayWrap(TargetColumn column) => column.Type is "TINYINT" or "SMALLINT" or "INTEGER";

    /// <summary>Returns the expression that converts a value of a type for a column, and counts it if it changes.</summary>
    public string Convert(string value, string type, TargetColumn column)
    {
        var converted = $"CAST({value}{(type is "FLOAT" or "DOUBLE" && MayWrap(column) ? "::BIGINT" : "")} AS {column.Type})";
        if (type is "DOUBLE" or "VARCHAR" && FileColumn.AsDecimal(column.Type) is not null)
        {
            // DuckDB casts the DOUBLE 1234567.89 to 1234567.8899999998, but its text has the digits that were meant.
            // The plain cast remains for its error, which names the column.
            (value, type) = ($"{value}::VARCHAR", "VARCHAR");
            converted = $"coalesce({TypedColumn.Cast(value, column.Type, "TRY_CAST")}, {converted})";
        }

        return type == column.Type || column.Type is "VARCHAR" or "BLOB" or "JSON"
            ? converted
            : $"CASE WHEN {Count(value, type, column)} >= 0 THEN {converted} END";
    }

    /// <summary>Returns an expression that counts a value if it would change. Its result is never negative or NULL.</summary>
    public string Count(string value, string type, TargetColumn column)
    {
        var sequence = $"changed_{Guid.NewGuid():N}";
        Database.Run(database, $"CREATE TEMP SEQUENCE {sequence}");
        _counters.Add((column, sequence));
        var converted = $"TRY_CAST({value} AS {column.Type})";
        var wide = new SqlType(column.Type).With(leaf => Widened(leaf.Text));

        // SQL has no way to write the type of a struct without field names.
        var restored = type.Contains("STRUCT(", StringComparison.Ordinal)
            ? $"try(cast_to_type({converted}, {value}))"
            : $"TRY_CAST({converted} AS {type})";

        // A string keeps its value if only its spelling changes, as from '1.50' to 1.5.
        var test = type is "VARCHAR" or "JSON"
            ? $"WHEN {converted}::VARCHAR = {value}::VARCHAR THEN 0 "
                + $"WHEN {converted} IS NULL OR TRY_CAST({converted}::VARCHAR AS {wide}) <> TRY_CAST({value} AS {wide})"
            : $"WHEN {restored} IS DISTINCT FROM {value}";
        if (type == "VARCHAR" && (column.Type == "BIGINT" ? 0 : FileColumn.AsDecimal(column.Type)?.Scale) is { } scale)
        {
            // Check the digits directly, to detect changes beyond a double's precision.
            test = $@"WHEN regexp_full_match({value}, '-?\d+(\.\d{{0,{scale}}}0*)?') THEN 0 "
                + $@"WHEN regexp_full_match({value}, '-?\d+\.\d+') THEN nextval('{sequence}') {test}";
        }

        return $"CASE WHEN {value} IS NULL THEN 0 {test} THEN nextval('{sequence}') ELSE 0 END";
    }

    /// <summary>Call it once, after the expressions have run.</summary>
    public IEnumerable<string> Warnings() =>
        from counter in _counters
        where Database.Rows(database, $"SELECT nextval('{counter.Sequence}')", row => row.GetInt64(0))[0] > 1
        select $"The column {counter.Column.Name} is {counter.Column.Type}, so some values for it were rounded or cut. "
            + "If you intend that, cast them in the statement.";

    /// <summary>A type that keeps the fraction, the time or the offset that a string has beyond the given type.</summary>
    private static string Widened(string type) => type switch
    {
        "DATE" or "TIMESTAMP" => "TIMESTAMPTZ",
        "TINYINT" or "SMALLINT" or "INTEGER" or "BIGINT" or "FLOAT" => "DOUBLE",
        _ => type.StartsWith("DECIMAL", StringComparison.Ordinal) ? "DOUBLE" : type,
    };
}
