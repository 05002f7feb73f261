using System.Text.Json.Nodes;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;
using static Cluster.Query.TableUses;

namespace Cluster.Query;

/// <summary>Works around a fault of DuckDB 1.5: an <c>ASOF JOIN</c> with keys checks only its first comparison for NULL.</summary>
internal static class AsOfJoins
{
    private const string Equal = "COMPARE_EQUAL", NotDistinct = "COMPARE_NOT_DISTINCT_FROM";

    private const string Refusal = "error('This ASOF JOIN has a row whose key or time is NULL, which DuckDB would match wrongly. "
        + "Leave such rows out in a subquery, or write an inner or left join that compares its keys with = after ON.')";

    /// <summary>Makes each join give the right rows, or fail when it meets a NULL that it would match wrongly.</summary>
    public static string Guard(DuckDBConnection database, string text) => !text.Contains("ASOF", StringComparison.OrdinalIgnoreCase)
        ? text
        : ParseTree.Edit(database, text, tree =>
        {
            var isEdited = false;
            foreach (var join in Nodes(tree).Where(node => Text(node, "ref_type") == "ASOF").Reverse())
                isEdited |= join["condition"] is null ? GuardUsing(database, join) : GuardOn(database, join);

            return isEdited;
        });

    /// <summary>A semi join filters the left rows, and keeps the names of their tables. Other left rows never match a NULL.</summary>
    private static bool GuardUsing(DuckDBConnection database, JsonObject join)
    {
        var unseen = join["using_columns"]!.AsArray().Skip(1).Select(name => $"{SqlText.Identifier((string)name!)} IS NOT NULL").ToList();
        if (unseen.Count == 0)
            return false;

        var test = string.Join(" AND ", unseen);
        test = Text(join, "join_type") is "INNER" or "SEMI" or "RIGHT" ? test : $"CASE WHEN {test} THEN true ELSE {Refusal} END";
        var filtered = ParseTree.Fill(database, $"(FROM \"1\" SEMI JOIN (SELECT 1) ON {test})", join["left"]!);
        join["left"] = filtered["subquery"]!["node"]!["from_table"]!.DeepClone();
        return true;
    }

    private static bool GuardOn(DuckDBConnection database, JsonObject join)
    {
        var terms = Terms(join["condition"]!).Where(term => Text(term, "class") == "COMPARISON").ToList();
        if (terms.Find(term => Text(term, "type") is Equal or NotDistinct) is not { } firstKey)
            return false;

        // With more keys, DuckDB can hang in a right or full join. It also compares keys that are NULL inconsistently.
        var keepsRightRows = Text(join, "join_type") is "RIGHT" or "FULL";
        var unseen = terms.Where(term => Text(term, "type") == NotDistinct || (keepsRightRows && term != firstKey));
        foreach (var operand in unseen.SelectMany(term => new[] { term["left"]!, term["right"]! }))
            operand.ReplaceWith(ParseTree.Fill(database, $"coalesce($1, {Refusal})", operand));

        if (keepsRightRows)
            return true;

        // The added keys come first. They are never NULL, and are equal only if neither operand is.
        foreach (var term in terms.Where(term => Text(term, "type") is not (NotDistinct or "COMPARE_DISTINCT_FROM" or "COMPARE_NOTEQUAL")))
        {
            join["condition"] = ParseTree.Fill(
                database, "($1 IS NULL)::INTEGER = 2 * ($2 IS NULL)::INTEGER AND $3", term["left"]!, term["right"]!, join["condition"]!);
        }

        return true;
    }

    private static IEnumerable<JsonNode> Terms(JsonNode condition) =>
        Text(condition, "type") == "CONJUNCTION_AND" ? condition["children"]!.AsArray().SelectMany(term => Terms(term!)) : [condition];
}
