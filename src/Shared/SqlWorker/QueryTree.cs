using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Cluster.Sql.Protocol;

/// <summary>
/// Reads and writes DuckDB parse trees. They can be unusually deep for JSON: a sum of a thousand numbers has a thousand levels.
/// </summary>
internal static class QueryTree
{
    public const int MaxDepth = 10_000;

    /// <summary>Deeper trees are not analyzed, because a recursive traversal could overflow the stack.</summary>
    private const int MaxAnalyzed = 500;

    /// <summary>Returns the root of the only query in the output of <c>json_serialize_sql</c>.</summary>
    public static JsonObject Root(string statements) =>
        JsonNode.Parse(statements, documentOptions: new JsonDocumentOptions { MaxDepth = MaxDepth })!["statements"]![0]!["node"]!
            .AsObject();

    public static bool IsAnalysable(string statements)
    {
        var reader = new Utf8JsonReader(Encoding.UTF8.GetBytes(statements), new JsonReaderOptions { MaxDepth = MaxDepth });
        while (reader.Read())
        {
            if (reader.CurrentDepth > MaxAnalyzed)
                return false;
        }

        return true;
    }

    /// <summary>The query as <c>json_deserialize_sql</c> takes it.</summary>
    public static string ToStatement(JsonObject root)
    {
        var statement = new JsonObject { ["node"] = root.DeepClone(), ["named_param_map"] = new JsonArray() };
        return ToText(new JsonObject { ["error"] = false, ["statements"] = new JsonArray(statement) });
    }

    /// <summary>A query that selects all columns of its FROM.</summary>
    public static JsonObject SelectAll(JsonNode from) => Select([Star()], from);

    public static JsonObject Select(IEnumerable<JsonNode> items, JsonNode from) => new()
    {
        ["type"] = "SELECT_NODE",
        ["modifiers"] = new JsonArray(),
        ["cte_map"] = new JsonObject { ["map"] = new JsonArray() },
        ["select_list"] = new JsonArray([.. items]),
        ["from_table"] = from,
        ["where_clause"] = null,
        ["group_expressions"] = new JsonArray(),
        ["group_sets"] = new JsonArray(),
        ["aggregate_handling"] = "STANDARD_HANDLING",
        ["having"] = null,
        ["sample"] = null,
        ["qualify"] = null,
    };

    /// <summary>All columns but these.</summary>
    public static JsonObject Star(params string[] except) => new()
    {
        ["class"] = "STAR",
        ["type"] = "STAR",
        ["relation_name"] = "",
        ["exclude_list"] = new JsonArray([.. except.Select(name => (JsonNode)name)]),
        ["replace_list"] = new JsonArray(),
        ["columns"] = false,
        ["expr"] = null,
    };

    /// <summary>A table function's arguments after the files. Positional arguments have an empty name.</summary>
    public static IEnumerable<(string Name, JsonNode Value)> Options(JsonObject table) =>
        (table["function"]?["children"]!.AsArray() ?? []).Skip(1).Select(option =>
            (string?)option!["type"] == "COMPARE_EQUAL" && option["left"]!["column_names"] is JsonArray and [var name]
                ? ((string)name!, option["right"]!)
                : ((string?)option["alias"] ?? "", option));

    /// <summary>The JSON text of any part of a tree.</summary>
    public static string ToText(JsonNode node)
    {
        using var stream = new MemoryStream();
        using (var writer = new Utf8JsonWriter(stream, new JsonWriterOptions { MaxDepth = MaxDepth }))
            node.WriteTo(writer);

        return Encoding.UTF8.GetString(stream.GetBuffer(), 0, (int)stream.Length);
    }
}
