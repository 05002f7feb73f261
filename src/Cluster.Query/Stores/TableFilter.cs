using System.Collections;
using System.Globalization;
using System.Text.Json.Nodes;
using Cluster.Sql.Protocol;
using static Cluster.Query.TableUses;

namespace Cluster.Query;

/// <summary>Extracts one table's row filter from WHERE and ON. Any unrecognized condition is assumed to match every row.</summary>
internal sealed class TableFilter(string alias, List<JsonNode> joins, Func<JsonNode, object?> valueOf)
{
    private const int MaxDepth = 12;

    /// <summary>The silo compares each value of a list with each file.</summary>
    private const int MaxValues = 1000;

    private static readonly RowFilter Unknown = new(FilterKind.Unknown);

    private static readonly Dictionary<string, (FilterKind Kind, FilterKind Mirrored)> Comparisons = new()
    {
        ["COMPARE_EQUAL"] = (FilterKind.Equal, FilterKind.Equal),
        ["COMPARE_NOTEQUAL"] = (FilterKind.NotEqual, FilterKind.NotEqual),
        ["COMPARE_LESSTHAN"] = (FilterKind.Less, FilterKind.Greater),
        ["COMPARE_LESSTHANOREQUALTO"] = (FilterKind.AtMost, FilterKind.AtLeast),
        ["COMPARE_GREATERTHAN"] = (FilterKind.Greater, FilterKind.Less),
        ["COMPARE_GREATERTHANOREQUALTO"] = (FilterKind.AtLeast, FilterKind.AtMost),
    };

    /// <summary>The filter of the query that has the table in its FROM; null if rows that fail it could still affect the result.</summary>
    public static RowFilter? Of(JsonObject table, Func<JsonNode, object?> valueOf)
    {
        var node = table;
        while (IsUnchanged(node) && node.Parent is JsonObject join && Text(join, "ref_type") is "REGULAR" or "CROSS"
            && (Text(join, "join_type"), join["left"] == node) is ("INNER", _) or ("LEFT" or "SEMI" or "ANTI", true) or ("RIGHT", false))
        {
            node = join;
        }

        var alias = Text(table, "alias") is { Length: > 0 } given ? given : Text(table, "table_name")!;
        var filter = IsUnchanged(node) && WhereOf(node) is { } where
            ? new TableFilter(alias, [.. Joins(node)], valueOf).Read(where, 0)
            : null;

        return IsUnchanged(table) && table.Parent is JsonObject own && FilteringCondition(own, table) is { } on
            ? new(FilterKind.And, Parts: [filter ?? Unknown, new TableFilter(alias, [.. Joins(own)], valueOf).Read(on, 0)])
            : filter;
    }

    private static JsonNode? WhereOf(JsonObject from)
    {
        if (from.Parent is not JsonObject query || query["from_table"] != from)
            return null;

        return IsUnchanged(query) ? query["where_clause"] : null;
    }

    /// <summary>The ON of a join in which a row of the table that fails it has no effect; otherwise null.</summary>
    private static JsonNode? FilteringCondition(JsonObject join, JsonObject table) =>
        Text(join, "ref_type") == "REGULAR" && (Text(join, "join_type"), join["right"] == table) is ("INNER", _) or ("ANTI", true)
            ? join["condition"]
            : null;

    private static bool IsUnchanged(JsonObject node) => node["sample"] is null && node["column_name_alias"] is not JsonArray { Count: > 0 };

    private static IEnumerable<JsonNode> Joins(JsonNode from) =>
        Text(from, "type") == "JOIN" ? [from, .. Joins(from["left"]!), .. Joins(from["right"]!)] : [];

    private RowFilter Read(JsonNode condition, int depth)
    {
        var children = (condition["children"] as JsonArray ?? []).OfType<JsonNode>().ToList();
        return Text(condition, "type")! switch
        {
            _ when depth > MaxDepth => Unknown,
            "CONJUNCTION_AND" => new(FilterKind.And, Parts: children.ConvertAll(child => Read(child, depth + 1))),
            "CONJUNCTION_OR" => new(FilterKind.Or, Parts: children.ConvertAll(child => Read(child, depth + 1))),
            "OPERATOR_IS_NULL" => new(FilterKind.IsNull, Column(children[0])),
            "OPERATOR_IS_NOT_NULL" => new(FilterKind.IsNotNull, Column(children[0])),
            "COLUMN_REF" => Compare(FilterKind.Equal, condition, true),
            "OPERATOR_NOT" => Compare(FilterKind.Equal, children[0], false),
            "COMPARE_BETWEEN" => Between(condition["input"]!, Constant(condition["lower"]!), Constant(condition["upper"]!)),
            "COMPARE_IN" => In(children[0], [.. children.Skip(1).Select(Constant)]),

            // The parser's form of "column IN $list".
            "FUNCTION" when Text(condition, "function_name") == "contains" && children is [var list, var column]
                && valueOf(list) is IList values and not byte[] => In(column, [.. values.Cast<object?>()]),
            var type when Comparisons.TryGetValue(type, out var comparison) => Column(condition["left"]!) is null
                ? Compare(comparison.Mirrored, condition["right"]!, Constant(condition["left"]!))
                : Compare(comparison.Kind, condition["left"]!, Constant(condition["right"]!)),
            _ => Unknown,
        };
    }

    /// <summary>DuckDB casts all three operands to one type, so a bound of another type could change how the other is compared.</summary>
    private RowFilter Between(JsonNode column, object? lower, object? upper) => lower?.GetType() == upper?.GetType()
        ? new(FilterKind.And, Parts: [Compare(FilterKind.AtLeast, column, lower), Compare(FilterKind.AtMost, column, upper)])
        : Unknown;

    private RowFilter In(JsonNode column, List<object?> values) => values.Count is > 0 and <= MaxValues
        ? new(FilterKind.Or, Parts: values.ConvertAll(value => Compare(FilterKind.Equal, column, value)))
        : Unknown;

    private RowFilter Compare(FilterKind kind, JsonNode column, object? value)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        SqlValues.Write(writer, value);
        return new RowFilter(kind, Column(column), bytes.ToArray());
    }

    /// <summary>Returns the table's column that an expression refers to, or null.</summary>
    private string? Column(JsonNode node) => (node["column_names"] as JsonArray)?.Select(name => (string)name!).ToList() switch
    {
        [var name] when !MayBeJoinKey(name) => name,
        [var table, var name] when SqlText.IsSameName(table, alias) => name,
        _ => null,
    };

    /// <summary>DuckDB prefers a key of USING or NATURAL to any other column, even if this table has no part in that join.</summary>
    private bool MayBeJoinKey(string name) => joins.Exists(join => Text(join, "ref_type") == "NATURAL"
        || join["using_columns"]!.AsArray().Any(key => SqlText.IsSameName((string?)key, name)));

    private object? Constant(JsonNode node) => Text(node, "class") != "CAST" ? valueOf(node)
        : (Text(node["cast_type"], "id"), valueOf(node["child"]!)) switch
        {
            ("BOOLEAN", "t") => true,
            ("BOOLEAN", "f") => false,
            ("SMALLINT" or "INTEGER" or "BIGINT", string digits)
                when long.TryParse(digits, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var integer) => integer,
            ("DATE", var value) => FilterValues.Date(value),
            ("TIMESTAMP" or "TIMESTAMP WITH TIME ZONE", var value) => FilterValues.Time(value),
            _ => null,
        };
}
