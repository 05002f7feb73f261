using System.Collections;
using Cluster.Sql.Protocol;

namespace Cluster.Query;

/// <summary>
/// DuckDB.NET cannot read NULL in a list inside a struct, but can read NULL in a struct field. A query that encounters such a NULL runs
/// again, with each list element wrapped in a struct.
/// </summary>
internal static class NestedNulls
{
    private const string Field = "cluster item";

    /// <summary>A query with the same rows, whose elements are wrapped.</summary>
    public static string Wrap(string query, IReadOnlyList<ResultColumn> columns)
    {
        var values = columns.Select((column, index) =>
        {
            var value = $"\"cluster {index}\"";
            var isNested = column.Type.Contains("STRUCT(", StringComparison.Ordinal)
                || column.Type.Contains("MAP(", StringComparison.Ordinal);
            var wrapped = isNested ? new SqlType(column.Type).Convert(value, (_, leaf) => leaf, item => $"{{'{Field}': {item}}}") : value;
            return $"{wrapped} AS {SqlText.Identifier(column.Name)}";
        });
        var names = string.Join(", ", columns.Select((_, index) => $"\"cluster {index}\""));
        return $"SELECT {string.Join(", ", values)} FROM ({query.TrimEnd().TrimEnd(';')}\n) AS wrapped({names})";
    }

    /// <summary>Restores the original of a wrapped value.</summary>
    public static object? Unwrap(object? value) => value switch
    {
        Dictionary<string, object?> { Count: 1 } item when item.TryGetValue(Field, out var inner) => Unwrap(inner),
        IDictionary map => map.Keys.Cast<object>().ToDictionary(key => key, key => Unwrap(map[key])),
        IList list and not byte[] => list.Cast<object?>().Select(Unwrap).ToList(),
        _ => value,
    };
}
