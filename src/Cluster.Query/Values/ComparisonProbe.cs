using System.Text.Json.Nodes;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;
using static Cluster.Query.TableUses;

namespace Cluster.Query;

/// <summary>
/// A copy of a query in which each comparison reports the types of its operands while DuckDB binds it. DuckDB cannot serialize the plan of
/// a query over text files, which would show its conversions.
/// </summary>
internal sealed class ComparisonProbe
{
    /// <summary>Takes a comparison's index and its types, and returns 1.</summary>
    public const string Function = "cluster_note_types";

    public const char Separator = '\u001f';

    /// <summary>Equal comparisons get one index, because GROUP BY must still match the select list.</summary>
    private readonly OrderedDictionary<string, Comparison> _comparisons = [];

    public ComparisonProbe(DuckDBConnection database, string text) => Query = ParseTree.Edit(database, text, tree => Edit(database, tree));

    public string Query { get; }

    public IReadOnlyList<Comparison> Comparisons => _comparisons.Values;

    /// <summary>The constants that the query casts to a date or a timestamp.</summary>
    public HashSet<Constant> Dates { get; } = [];

    private static List<JsonNode> Fields(JsonNode node) =>
        Text(node, "function_name") == "row" ? [.. node["children"]!.AsArray().OfType<JsonNode>()] : [node];

    private static Constant? ConstantOf(JsonNode node) => (Text(node, "class"), Text(node["value"]?["type"], "id")) switch
    {
        ("PARAMETER", _) => new(null, Text(node, "identifier")),
        ("CONSTANT", FileColumn.Text) => new(Text(node["value"], "value") is { } text && Comparison.MayChange(text) ? text : ""),
        ("CONSTANT", var type) => new(type == "DECIMAL" || LostPart.IsNumber(type!) ? 0 : ""),
        _ => null,
    };

    /// <summary>The type that a constant is cast to; null for any other expression.</summary>
    private static string? CastOf(JsonNode node) => Text(node["child"], "class") == "CONSTANT" ? Text(node["cast_type"], "id") : null;

    /// <summary>The name of a column, or of the column that a subquery selects at an index.</summary>
    private static string NameOf(JsonNode node, int index = 0) =>
        (node["subquery"]?["node"]?["select_list"]?.AsArray().ElementAtOrDefault(index) ?? node)["column_names"] is JsonArray names
            ? (string)names[^1]!
            : Text(node, "alias") ?? "";

    private bool Edit(DuckDBConnection database, JsonNode tree)
    {
        // The options of a table function look like comparisons.
        var nodes = Nodes(tree, except: "function").ToList();
        nodes.FindAll(node => Text(node, "type") == "JOIN").ForEach(join => AddKeys(database, join));
        foreach (var node in Enumerable.Reverse(nodes))
        {
            if (LostPart.HasDate(Text(node["cast_type"], "id") ?? "") && ConstantOf(node["child"]!) is { } date)
                Dates.Add(date);

            var type = Text(node, "comparison_type") ?? Text(node, "type") ?? "";
            if (type.StartsWith("COMPARE_", StringComparison.Ordinal) && Probe(database, type, Operands(database, node)) is { } probe)
            {
                probe["alias"] = Text(node, "alias");
                node.ReplaceWith(probe);
            }
        }

        return _comparisons.Count > 0;
    }

    /// <summary>Returns the lists of values that are compared with each other. Rows have one for each field.</summary>
    private static List<List<JsonNode>> Operands(DuckDBConnection database, JsonObject node)
    {
        if (node["subquery"] is { } subquery)
        {
            var fields = Fields(node["child"]!);
            var rows = new JsonObject { ["type"] = "SUBQUERY", ["subquery"] = subquery.DeepClone() };
            return [.. fields.Select((field, i) => new List<JsonNode> { field, Column(rows, i) })];
        }

        JsonNode?[] given = node["children"] is JsonArray list
            ? [.. list]
            : [node["left"] ?? node["input"], node["lower"], node["right"] ?? node["upper"]];
        var all = given.OfType<JsonNode>().Select(Fields).ToList();
        return all.TrueForAll(row => row.Count == all[0].Count) ? [.. all[0].Select((_, i) => all.ConvertAll(row => row[i]))] : [];

        JsonNode Column(JsonNode rows, int index)
        {
            var column = ParseTree.Fill(database, $"(SELECT #{index + 1} FROM \"1\")", rows);
            column["alias"] = NameOf(rows, index);
            return column;
        }
    }

    /// <summary>Probes the keys of USING or NATURAL in the WHERE of the join's query.</summary>
    private void AddKeys(DuckDBConnection database, JsonObject join)
    {
        var values = Text(join, "ref_type") == "NATURAL"
            ? ["(SELECT \"cluster row\" FROM (FROM \"1\") \"cluster row\")"]
            : join["using_columns"]!.AsArray().Select(key => $"(SELECT {SqlText.Identifier((string)key!)} FROM \"1\")").ToList();
        var keys = values.ConvertAll(value =>
            new List<JsonNode> { ParseTree.Fill(database, value, join["left"]!), ParseTree.Fill(database, value, join["right"]!) });
        if (Text(join, "ref_type") == "ASOF")
            join["ref_type"] = "REGULAR";

        if (Probe(database, "COMPARE_EQUAL", keys) is not { } probe)
            return;

        var query = join.Parent!;
        while (query is not JsonObject || Text(query, "type") != "SELECT_NODE")
            query = query.Parent!;

        var condition = query["where_clause"];
        query["where_clause"] = null;
        query["where_clause"] = condition is null
            ? probe
            : new JsonObject { ["class"] = "CONJUNCTION", ["type"] = "CONJUNCTION_AND", ["children"] = new JsonArray(probe, condition) };
    }

    /// <summary>Returns a condition that reports the types, or null if no type can matter.</summary>
    private JsonNode? Probe(DuckDBConnection database, string type, List<List<JsonNode>> fields)
    {
        var isEquality = !type.Contains("THAN", StringComparison.Ordinal) && !type.Contains("BETWEEN", StringComparison.Ordinal);
        var endsWithUpperBound = type is "COMPARE_LESSTHANOREQUALTO" or "COMPARE_GREATERTHAN" or "COMPARE_BETWEEN" or "COMPARE_NOT_BETWEEN";
        var (calls, arguments, matters) = (new List<string>(), new List<JsonNode>(), false);
        foreach (var operands in fields)
        {
            var constants = operands.Select(ConstantOf).Select((constant, i) =>
                constant is not null && endsWithUpperBound && i == operands.Count - 1 ? constant with { IsUpperBound = true } : constant);

            // A long list of dates needs one report.
            var others = operands.Where(node => ConstantOf(node) is null).DistinctBy(node => CastOf(node) ?? (object)node).ToList();
            var names = others.ConvertAll(node => NameOf(node));
            var comparison = new Comparison(isEquality, names, [.. constants.OfType<Constant>().Distinct()]);
            if (others.Count == 0)
                continue;

            matters |= comparison.NeedsTypes([]) || comparison.Constants.Exists(constant => constant.Parameter is not null);
            var key = $"{isEquality} {string.Join(Separator, comparison.Names)} {string.Concat(comparison.Constants)}";
            _comparisons.TryAdd(key, comparison, out var index);
            var types = others.Select((_, i) => $"typeof(${arguments.Count + i + 1})");

            // DuckDB computes the position of a field while it binds the query.
            calls.Add($"struct_extract(row(true), {Function}({index}, concat_ws('{Separator}', {string.Join(", ", types)})))");
            arguments.AddRange(others);
        }

        return matters ? ParseTree.Fill(database, string.Join(" AND ", calls), [.. arguments]) : null;
    }
}
