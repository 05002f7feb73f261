using System.Text.Json.Nodes;

namespace Cluster.Silo.Sql.Splitting;

/// <summary>LIMIT and OFFSET of a query that is split.</summary>
internal static class Limits
{
    /// <summary>Why a query's limits prevent splitting; null if they do not.</summary>
    public static string? Obstacle(JsonObject root)
    {
        var modifiers = root.Items("modifiers").ToList();
        return modifiers.Exists(modifier => modifier.Type() == "LIMIT_PERCENT_MODIFIER") ? "it takes a percentage of its rows"
            : modifiers.Exists(modifier => modifier.Items("distinct_on_targets").Any()) ? "it has DISTINCT ON"
            : modifiers.Exists(modifier => modifier.Type() == "LIMIT_MODIFIER" && modifier.Nodes().Any(node => node.Class() == "SUBQUERY"))
                ? "its LIMIT is a query"
            : null;
    }

    /// <summary>Builds the limit for a part: the query's LIMIT plus its OFFSET.</summary>
    /// <param name="limit">The query's limit; null for none.</param>
    /// <param name="maxRows">How many rows the caller takes.</param>
    public static JsonObject? OfPart(JsonObject? limit, int maxRows)
    {
        var rows = limit?["limit"]?.DeepClone();
        var offset = limit?["offset"]?.DeepClone();
        if (rows is null)
        {
            if (maxRows == int.MaxValue)
                return null;

            // One extra row reveals that the result is truncated.
            rows = Tree.Constant(maxRows + 1L);
        }

        // DuckDB rounds LIMIT and OFFSET separately.
        var both = offset is null ? rows : Tree.Call("+", Tree.Cast(rows, "BIGINT"), Tree.Cast(offset, "BIGINT"));
        return new JsonObject { ["type"] = "LIMIT_MODIFIER", ["limit"] = both, ["offset"] = null };
    }
}
