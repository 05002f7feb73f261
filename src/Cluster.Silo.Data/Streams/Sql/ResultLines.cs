using System.Runtime.InteropServices;
using System.Text;
using System.Text.RegularExpressions;
using Cluster.Sql;
using Cluster.Sql.Protocol;
using Cluster.Streams.Protocol;

namespace Cluster.Silo.Streams.Sql;

/// <summary>The rows of a SQL stream's result as JSON lines, from which DuckDB and .NET read the same values again.</summary>
internal static partial class ResultLines
{
    /// <summary>The query whose rows DuckDB can write as such lines.</summary>
    /// <exception cref="SqlFailedException">JSON would change the values of a column.</exception>
    public static string Select(string query, IReadOnlyList<ResultColumn> columns) =>
        $"SELECT {string.Join(", ", columns.Select(Select))} FROM ({query})";

    public static List<string> Split(ReadOnlySpan<byte> lines)
    {
        var rows = new List<string>();
        for (int end; (end = lines.IndexOf((byte)'\n')) >= 0; lines = lines[(end + 1)..])
            rows.Add(Encoding.UTF8.GetString(lines[..end]));

        return rows;
    }

    public static byte[] Join(IEnumerable<byte[]> blocks) => StoredSections.Join([.. blocks]);

    public static byte[] Write(IReadOnlyList<string> rows) => Encoding.UTF8.GetBytes(string.Join('\n', rows.Append("")));

    /// <summary>The rows that only one of two results has. A row may be in a result several times.</summary>
    public static (List<string> Removed, List<string> Added) Difference(byte[] before, byte[] after)
    {
        var left = Split(before).CountBy(row => row).ToDictionary();
        var added = Split(after).FindAll(row => --CollectionsMarshal.GetValueRefOrAddDefault(left, row, out _) < 0);
        return ([.. left.Where(row => row.Value > 0).SelectMany(row => Enumerable.Repeat(row.Key, row.Value))], added);
    }

    private static string Select(ResultColumn column) =>
        $"{ValueOf(column, SqlText.Identifier(column.Name))} AS {SqlText.Identifier(column.Name)}";

    /// <inheritdoc cref="Cluster.Streams.Protocol.ViewRows.Columns"/>
    public static string Describe(IEnumerable<ResultColumn> columns) =>
        $"{{{string.Join(", ", columns.Select(column => $"{SqlText.Quoted(column.Name)}: {SqlText.Quoted(column.Type)}"))}}}";

    /// <summary>Whether a value of a plain type is exactly the same after it was in such a line.</summary>
    public static bool Preserves(string type) => type is "FLOAT" or "DOUBLE" || KeyShuffle.HasOneText().IsMatch(type);

    /// <summary>Converts an expression of a column's type to what such a line has for it.</summary>
    public static string ValueOf(ResultColumn column, string expression)
    {
        var (name, type) = (SqlText.Identifier(column.Name), new SqlType(column.Type));
        _ = type.With(leaf => leaf.Text, key => Convert(key, name));
        return type.Convert(expression, (leaf, value) => Convert(leaf.Text, value));

        string Convert(string leaf, string value) => leaf switch
        {
            "FLOAT" or "DOUBLE" => $"CASE WHEN isfinite({value}) THEN to_json({value}) WHEN isnan({value}) THEN to_json('NaN') "
                + $"WHEN {value} > 0 THEN to_json('Infinity') WHEN {value} < 0 THEN to_json('-Infinity') END",
            "TIMESTAMP WITH TIME ZONE" => $"{Iso($"{value}::TIMESTAMP")} || if(isfinite({value}), 'Z', '')",
            _ when leaf.StartsWith("TIMESTAMP", StringComparison.Ordinal) => Iso(value),

            // A decimal with room for no digit before its point is written without the zero.
            _ when leaf.StartsWith("DECIMAL(", StringComparison.Ordinal) => $"{value}::DECIMAL(38,{leaf.Split(',')[1]}::VARCHAR",
            _ when Unchanged().IsMatch(leaf) => value,
            _ => throw new SqlFailedException(
                $"A stream cannot keep the column {column.Name}, which has the type {column.Type}. Select it as text: {name}::VARCHAR."),
        };
    }

    private static string Iso(string time) => $"replace(replace({time}::VARCHAR, ' ', 'T'), 'T(BC)', ' (BC)')";

    [GeneratedRegex(
        @"^(BOOLEAN|U?(TINYINT|SMALLINT|INTEGER|BIGINT|HUGEINT)|VARCHAR|JSON|UUID|DATE|TIME( WITH TIME ZONE)?|INTERVAL|ENUM\(.*)$")]
    private static partial Regex Unchanged();
}
