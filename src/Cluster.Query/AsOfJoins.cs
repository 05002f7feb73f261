using System.Text;
using System.Text.Json.Nodes;
using Cluster.Shared;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>Works around a fault of DuckDB 1.5: an <c>ASOF JOIN</c> with keys checks only its first comparison for NULL.</summary>
internal static class AsOfJoins
{
    private const string Equal = "COMPARE_EQUAL", NotDistinct = "COMPARE_NOT_DISTINCT_FROM";

    private const string Warning = "This ASOF JOIN can be wrong for rows whose key or time is NULL. "
        + "If there are such rows, write an inner or left join that compares its keys with = after ON.";

    private static readonly string[] StrictComparisons =
        [Equal, "COMPARE_LESSTHAN", "COMPARE_LESSTHANOREQUALTO", "COMPARE_GREATERTHAN", "COMPARE_GREATERTHANOREQUALTO"];

    /// <summary>For each comparison, adds a pair of keys that is equal only if neither side is NULL, or else warns.</summary>
    public static string Guard(DuckDBConnection database, string text, Action<string>? warn = null)
    {
        if (!text.Contains("ASOF", StringComparison.OrdinalIgnoreCase))
            return text;

        var edits = new List<(int Place, Func<string, string> Edit)>();
        foreach (var join in TableUses.Nodes(TableUses.Parse(database, text)).Where(node => TableUses.Text(node, "ref_type") == "ASOF"))
        {
            var terms = Terms(join["condition"]).ToList();
            var keys = terms.Select(TypeOf).Where(type => type is Equal or NotDistinct).ToList();
            var hasUsingKeys = join["using_columns"] is JsonArray { Count: > 1 };
            if (keys.Count == 0 && !hasUsingKeys)
                continue;

            // With the added keys, DuckDB can hang in a right or full join. It also compares keys that are NULL inconsistently.
            var keepsRightRows = TableUses.Text(join, "join_type") is "RIGHT" or "FULL";
            if (hasUsingKeys || keepsRightRows || keys.Contains(NotDistinct))
            {
                warn?.Invoke(Warning);
                continue;
            }

            var guards = terms.Where(term => StrictComparisons.Contains(TypeOf(term)))
                .Select(term => $" {IsNull(database, term["left"]!)} = 2 * {IsNull(database, term["right"]!)} AND").ToList();
            edits.Add((PlaceOfOn(text, join["condition"]), on => $"{on}{string.Concat(guards)} "));
        }

        return TableUses.Replace(text, edits);
    }

    private static string? TypeOf(JsonNode? node) => TableUses.Text(node, "type");

    private static IEnumerable<JsonNode> Terms(JsonNode? condition) => TypeOf(condition) switch
    {
        null => [],
        "CONJUNCTION_AND" => condition!["children"]!.AsArray().SelectMany(Terms),
        _ => [condition!],
    };

    private static string IsNull(DuckDBConnection database, JsonNode key)
    {
        var select = QueryTree.Select([key.DeepClone()], new JsonObject { ["type"] = "EMPTY" });
        return $"(({ParseTree.ToText(database, QueryTree.ToStatement(select))["SELECT ".Length..]}) IS NULL)::INTEGER";
    }

    /// <summary>The offset in UTF-8 bytes of the keyword before a condition.</summary>
    private static int PlaceOfOn(string text, JsonNode? condition)
    {
        var before = Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(text), 0, TableUses.Nodes(condition).Min(TableUses.PlaceOf)!.Value);
        return Encoding.UTF8.GetByteCount(before.AsSpan(0, SqlToken.Read(before).Last(token => token.Is("ON")).Start));
    }
}
