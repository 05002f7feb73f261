using System.Text.Json.Nodes;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Splitting;

/// <summary>
/// The allowlist of syntax for split queries: parse tree nodes that the rules understand, and that keep their meaning when DuckDB converts
/// them back to SQL. Any other node, or any other field that is set, prevents splitting.
/// </summary>
internal static class SafeSyntax
{
    /// <summary>
    /// Kinds of nodes, and the fields that they may have set, some with their allowed values. A node without a type goes by the field that
    /// holds it.
    /// </summary>
    private static readonly (string Kinds, string Fields)[] List =
    [
        ("SELECT_NODE", "select_list from_table where_clause group_expressions group_sets having qualify modifiers cte_map "
            + "aggregate_handling=STANDARD_HANDLING aggregate_handling=FORCE_AGGREGATES"),
        ("SET_OPERATION_NODE", "left right setop_all modifiers cte_map setop_type=UNION setop_type=EXCEPT setop_type=INTERSECT"),
        ("cte_map", "map"),
        ("map replace_list rename_list", "key value"),
        ("value", "aliases query materialized"),
        ("query subquery", "node named_param_map"),
        ("key qualified_exclude_list", "table column"),
        ("ORDER_MODIFIER", "orders"),
        ("ORDER_DEFAULT ASCENDING DESCENDING", "expression null_order"),
        ("LIMIT_MODIFIER", "limit offset"),
        ("DISTINCT_MODIFIER EMPTY", ""),
        ("BASE_TABLE", "table_name column_name_alias"),
        ("TABLE_FUNCTION", "function column_name_alias with_ordinality=WITHOUT_ORDINALITY"),
        ("EXPRESSION_LIST", "values"),
        ("JOIN", "left right condition using_columns ref_type=REGULAR ref_type=NATURAL ref_type=CROSS ref_type=ASOF "
            + "join_type=INNER join_type=LEFT join_type=RIGHT join_type=FULL join_type=SEMI join_type=ANTI"),
        ("SUBQUERY", "subquery column_name_alias child comparison_type "
            + "subquery_type=SCALAR subquery_type=EXISTS subquery_type=NOT_EXISTS subquery_type=ANY"),
        ("COLUMN_REF", "column_names"),
        ("STAR", "relation_name exclude_list qualified_exclude_list replace_list rename_list columns"),
        ("VALUE_CONSTANT", "value"),
        ("VALUE_PARAMETER", "identifier"),
        ("OPERATOR_CAST", "child cast_type try_cast"),
        ("FUNCTION", "function_name children filter order_bys distinct is_operator schema=main"),
        ("LAMBDA", "lhs expr"),
        ("CASE_EXPR", "case_checks else_expr"),
        ("case_checks", "when_expr then_expr"),
        ("COMPARE_BETWEEN", "input lower upper"),
        ("COMPARE_EQUAL COMPARE_NOTEQUAL COMPARE_LESSTHAN COMPARE_LESSTHANOREQUALTO COMPARE_GREATERTHAN COMPARE_GREATERTHANOREQUALTO "
            + "COMPARE_DISTINCT_FROM COMPARE_NOT_DISTINCT_FROM", "left right"),
        ("CONJUNCTION_AND CONJUNCTION_OR OPERATOR_NOT OPERATOR_IS_NULL OPERATOR_IS_NOT_NULL OPERATOR_COALESCE COMPARE_IN COMPARE_NOT_IN "
            + "ARRAY_CONSTRUCTOR ARRAY_EXTRACT ARRAY_SLICE STRUCT_EXTRACT GROUPING_FUNCTION", "children"),
        ("WINDOW_AGGREGATE WINDOW_ROW_NUMBER WINDOW_RANK WINDOW_RANK_DENSE WINDOW_PERCENT_RANK WINDOW_CUME_DIST WINDOW_NTILE WINDOW_LAG "
            + "WINDOW_LEAD WINDOW_FIRST_VALUE WINDOW_LAST_VALUE WINDOW_NTH_VALUE",
            "function_name children partitions orders start end start_expr end_expr offset_expr default_expr ignore_nulls filter_expr "
            + "distinct exclude_clause=NO_OTHER"),
    ];

    private static readonly string[] OfAll = ["class", "type", "alias", "query_location", QueryAnalysis.Files];

    private static readonly Dictionary<string, HashSet<string>> Fields = List
        .SelectMany(entry => entry.Kinds.Split(' '), (entry, kind) => (Kind: kind, entry.Fields))
        .ToDictionary(entry => entry.Kind, entry => entry.Fields.Split(' ').Concat(OfAll).ToHashSet());

    /// <summary>Fields that hold no nodes of the query. Constants and types have rules of their own.</summary>
    private static readonly HashSet<string> Leaves = ["cast_type", "named_param_map", QueryAnalysis.Files];

    /// <summary>User-facing descriptions of the most common unsupported kinds and fields.</summary>
    private static readonly Dictionary<string, string> Reasons = new()
    {
        ["sample"] = "takes a sample",
        ["COLLATE"] = "sorts or compares by a collation",
        ["distinct_on_targets"] = "has DISTINCT ON",
        ["LIMIT_PERCENT_MODIFIER"] = "takes a percentage of its rows",
        ["POSITIONAL_REFERENCE"] = "names a column by its position, as in #2",
        ["RECURSIVE_CTE_NODE"] = "has WITH RECURSIVE",
        ["SHOW_REF"] = "describes or summarizes a table",
        ["expr"] = "selects columns by a pattern",
    };

    /// <summary>Rewrites literals such as <c>0.5e0</c> as casts. DuckDB would write 0.5, a decimal that rounds differently.</summary>
    public static void CastDoubles(JsonObject root)
    {
        var doubles = root.Nodes().Where(node => node.Class() == "CONSTANT" && node["value"]!["type"].Text("id") == "DOUBLE");
        foreach (var node in doubles.ToList())
            node.ReplaceWith(Tree.Cast(Tree.Constant(node["value"]!["value"]!.ToJsonString()), "DOUBLE").Named(node.Text("alias") ?? ""));
    }

    /// <summary>Describes a query's unsupported syntax, phrased to follow "it"; null if there is none.</summary>
    public static string? Obstacle(JsonObject root) => Obstacle(root, "node");

    private static string? Obstacle(JsonNode? node, string field) => node switch
    {
        JsonArray items => items.Select(item => Obstacle(item, field)).FirstOrDefault(found => found is not null),
        JsonObject tree when !Leaves.Contains(field) => OfNode(tree, tree.Type() ?? field),
        JsonObject type when field == "cast_type" => OfType(type),
        _ => null,
    };

    private static string? OfNode(JsonObject node, string kind)
    {
        if (!Fields.TryGetValue(kind, out var allowed))
            return Unlisted(kind);

        foreach (var (field, value) in node)
        {
            if (!IsSet(value) || allowed.Contains(field))
                continue;
            var hasAllowedValue = node.Text(field) is { } text && allowed.Contains($"{field}={text}");
            if (!hasAllowedValue)
                return Reasons.GetValueOrDefault(field) ?? Unlisted($"{field} {node.Text(field)}".TrimEnd());
        }

        return kind switch
        {
            "VALUE_CONSTANT" => OfLiteral(node["value"]!),
            "STAR" when !IsPlainStar(node) => Reasons["expr"],
            "JOIN" when !KeepsItsShape(node) => "nests joins in a way that DuckDB writes without the parentheses",
            _ => node.Select(field => Obstacle(field.Value, field.Key)).FirstOrDefault(found => found is not null),
        };
    }

    private static bool IsSet(JsonNode? value) => value switch
    {
        JsonValue plain => plain.TryGetValue<bool>(out var flag) ? flag : !plain.TryGetValue<string>(out var text) || text.Length > 0,
        JsonArray items => items.Count > 0,
        _ => value is not null,
    };

    private static string? OfLiteral(JsonNode literal) => literal["type"].Text("id") switch
    {
        "NULL" or "BOOLEAN" or "VARCHAR" or "INTEGER" or "BIGINT" or "HUGEINT" or "UHUGEINT" => null,

        // 1. would come back as the integer 1.
        "DECIMAL" when (int)literal["type"]!["type_info"]!["scale"]! > 0 => null,

        // The open end of a slice such as tags[:2].
        "LIST" when literal["value"]!["children"] is JsonArray { Count: 0 } => null,
        var type => Unlisted($"a literal of type {type}"),
    };

    /// <summary>Rejects types with modifiers, such as a list of values or a collation.</summary>
    private static string? OfType(JsonObject type) =>
        type.Nodes().Any(node => IsSet(node["user_type_modifiers"]) || IsSet(node["collation"]) || IsSet(node["extension_info"]))
            ? Unlisted("a cast to a type with settings")
            : null;

    /// <summary>Whether a star is an item of a select list, or ORDER BY ALL. Elsewhere it repeats the expression around it.</summary>
    private static bool IsPlainStar(JsonObject star) => !IsSet(star["columns"])
        ? star.Parent == star.OwnSelect()?["select_list"]
        : star.Parent!.Parent is JsonArray { Count: 1, Parent: { Parent: JsonArray } order } && order.Type() == "ORDER_MODIFIER"
            && star.All(field => field.Key is "class" or "type" or "query_location" or "columns" || !IsSet(field.Value));

    /// <summary>DuckDB writes CROSS JOIN as a comma, which binds weaker than any other join, and writes no parentheses.</summary>
    private static bool KeepsItsShape(JsonObject join) =>
        (join["left"].Text("ref_type"), join.Text("ref_type"), join["right"].Text("ref_type"))
            is (_, "CROSS", _) or (not "CROSS", _, null) or (not "CROSS", "REGULAR", "REGULAR");

    private static string Unlisted(string what) => Reasons.GetValueOrDefault(what) ?? $"has {what}, which silos do not share";
}
