using System.Text.Json.Nodes;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Splitting;

/// <summary>Builds and reads nodes of DuckDB's parse trees.</summary>
internal static class Tree
{
    public static string? Class(this JsonNode node) => Text(node, "class");

    public static string? Type(this JsonNode node) => Text(node, "type");

    /// <summary>The value of a string property; null if it is absent or has another type.</summary>
    public static string? Text(this JsonNode? node, string property)
    {
        if (node is not JsonObject tree || tree[property] is not JsonValue value)
            return null;
        return value.TryGetValue<string>(out var text) ? text : null;
    }

    /// <summary>The items of a property; none when it is absent.</summary>
    public static IEnumerable<JsonObject> Items(this JsonNode node, string property) =>
        node[property] is JsonArray items ? items.Select(item => item!.AsObject()) : [];

    /// <summary>The name of an unqualified column; null for any other node.</summary>
    public static string? PlainColumn(this JsonNode node) =>
        node.Class() == "COLUMN_REF" && node["column_names"] is JsonArray { Count: 1 } names ? (string?)names[0] : null;

    /// <summary>The value of an integer literal; null for any other node.</summary>
    public static long? IntegerValue(this JsonNode node) =>
        node.Class() == "CONSTANT" && node["value"] is JsonObject value && value["type"].Text("id") is "INTEGER" or "BIGINT"
            && node["value"]!["value"] is JsonValue number && number.TryGetValue<long>(out var whole)
            ? whole
            : null;

    /// <summary>All nodes below and including this one, from the outside in.</summary>
    public static IEnumerable<JsonObject> Nodes(this JsonNode? node) => node switch
    {
        JsonObject tree => tree.SelectMany(property => property.Value.Nodes()).Prepend(tree),
        JsonArray items => items.SelectMany(Nodes),
        _ => [],
    };

    /// <summary>This node and its descendants outside subqueries. The left side of <c>x IN (SELECT ...)</c> is outside.</summary>
    public static IEnumerable<JsonObject> NodesOutsideSubqueries(this JsonNode? node) => node switch
    {
        JsonObject tree when tree.Class() == "SUBQUERY" => tree["child"].NodesOutsideSubqueries(),
        JsonObject tree => tree.SelectMany(property => property.Value.NodesOutsideSubqueries()).Prepend(tree),
        JsonArray items => items.SelectMany(NodesOutsideSubqueries),
        _ => [],
    };

    /// <summary>The nodes above this one, from the inside out.</summary>
    public static IEnumerable<JsonObject> Above(this JsonNode node)
    {
        for (var at = node.Parent; at is not null; at = at.Parent)
        {
            if (at is JsonObject tree)
                yield return tree;
        }
    }

    /// <summary>The innermost SELECT that contains this node, or null.</summary>
    public static JsonObject? OwnSelect(this JsonNode node) => node.Above().FirstOrDefault(above => above.Type() == "SELECT_NODE");

    /// <summary>Returns the WITH queries in scope, outermost first. Each can refer to the preceding ones.</summary>
    public static List<JsonObject> VisibleQueries(this JsonNode node)
    {
        var above = node.Above().Reverse().ToList();
        return [.. above.SelectMany(outer => outer["cte_map"]?.Items("map").TakeWhile(query => !above.Contains(query)) ?? [])];
    }

    /// <summary>Returns the WITH query that a table refers to, or null for any other node.</summary>
    public static JsonObject? NamedQuery(this JsonNode node) => node.Type() == "BASE_TABLE" && node.Text("schema_name") is null or ""
        ? node.VisibleQueries().FindLast(query => SqlText.IsSameName(query.Text("key"), node.Text("table_name")!))
        : null;

    public static bool IsQuery(this JsonNode node) => node.Type() is "SELECT_NODE" or "SET_OPERATION_NODE";

    public static bool IsUnnest(this JsonNode node) => node.Text("function_name") == "unnest";

    /// <summary>A query's DISTINCT, ORDER BY or LIMIT; null when it has none.</summary>
    public static JsonObject? Modifier(this JsonNode query, string type) =>
        query.Items("modifiers").FirstOrDefault(modifier => modifier.Type() == type);

    /// <summary>The conditions that AND connects.</summary>
    public static IEnumerable<JsonObject> Split(JsonNode? condition) => condition is null ? []
        : condition.Type() == "CONJUNCTION_AND" ? condition.Items("children").SelectMany(Split)
        : [condition.AsObject()];

    public static JsonObject Column(string name) =>
        new() { ["class"] = "COLUMN_REF", ["type"] = "COLUMN_REF", ["column_names"] = new JsonArray(name) };

    public static JsonObject Constant(string text) => Constant("VARCHAR", text);

    public static JsonObject Constant(long number) => Constant("BIGINT", number);

    public static JsonObject Constant(ulong number) => Constant("UBIGINT", JsonValue.Create(number));

    /// <summary>The place of a column in a select list, for GROUP BY and ORDER BY.</summary>
    public static JsonObject Position(int index) => Constant("INTEGER", index + 1);

    public static JsonObject Cast(JsonNode child, string type) => new()
    {
        ["class"] = "CAST",
        ["type"] = "OPERATOR_CAST",
        ["child"] = child,
        ["cast_type"] = new JsonObject { ["id"] = type, ["type_info"] = null },
        ["try_cast"] = false,
    };

    public static JsonObject Call(string function, params JsonNode[] arguments) => new()
    {
        ["class"] = "FUNCTION",
        ["type"] = "FUNCTION",
        ["function_name"] = function,
        ["schema"] = "",
        ["children"] = new JsonArray(arguments),
        ["filter"] = null,
        ["order_bys"] = new JsonObject { ["type"] = "ORDER_MODIFIER", ["orders"] = new JsonArray() },
        ["distinct"] = false,
        ["is_operator"] = !char.IsAsciiLetter(function[0]),
        ["export_state"] = false,
        ["catalog"] = "",
    };

    /// <summary>The expression, or 0 where it is NULL.</summary>
    public static JsonObject OrZero(JsonNode expression) =>
        new() { ["class"] = "OPERATOR", ["type"] = "OPERATOR_COALESCE", ["children"] = new JsonArray(expression, Constant("INTEGER", 0)) };

    public static JsonObject IsNotNull(JsonNode expression) =>
        new() { ["class"] = "OPERATOR", ["type"] = "OPERATOR_IS_NOT_NULL", ["children"] = new JsonArray(expression) };

    public static JsonObject Null() => new()
    {
        ["class"] = "CONSTANT",
        ["type"] = "VALUE_CONSTANT",
        ["value"] = new JsonObject { ["type"] = new JsonObject { ["id"] = "NULL", ["type_info"] = null }, ["is_null"] = true },
    };

    public static JsonObject If(JsonNode condition, JsonNode then, JsonNode otherwise) => new()
    {
        ["class"] = "CASE",
        ["type"] = "CASE_EXPR",
        ["case_checks"] = new JsonArray(new JsonObject { ["when_expr"] = condition, ["then_expr"] = then }),
        ["else_expr"] = otherwise,
    };

    public static JsonObject Compare(string type, JsonNode left, JsonNode right) =>
        new() { ["class"] = "COMPARISON", ["type"] = type, ["left"] = left, ["right"] = right };

    /// <summary>The condition that all of these hold; null when there are none.</summary>
    public static JsonNode? All(IReadOnlyList<JsonNode> conditions) => conditions switch
    {
        [] => null,
        [var only] => only,
        _ => new JsonObject { ["class"] = "CONJUNCTION", ["type"] = "CONJUNCTION_AND", ["children"] = new JsonArray([.. conditions]) },
    };

    /// <summary>Builds an IN or NOT IN test of a column against a list of strings.</summary>
    public static JsonObject In(string column, IEnumerable<string> texts, bool isOne) =>
        new()
        {
            ["class"] = "OPERATOR",
            ["type"] = isOne ? "COMPARE_IN" : "COMPARE_NOT_IN",
            ["children"] = new JsonArray([Column(column), .. texts.Select(text => Constant(text))]),
        };

    /// <summary>Finds the node at the same path in a copy of the tree. The rest of the copy may differ.</summary>
    public static JsonObject PlaceIn(this JsonNode node, JsonObject copy)
    {
        var path = new Stack<object>();
        for (; node.Parent is { } parent; node = parent)
            path.Push(parent is JsonArray ? node.GetElementIndex() : node.GetPropertyName());

        return path.Aggregate((JsonNode)copy, (at, step) => step is int index ? at[index]! : at[(string)step]!).AsObject();
    }

    /// <summary>Copies an expression and rewrites its direct children, which keep their names.</summary>
    public static JsonObject WithInner(this JsonObject expression, Func<JsonObject, JsonObject> rewrite)
    {
        return new JsonObject(expression.Select(property => KeyValuePair.Create(property.Key, Within(property.Value))));

        JsonNode? Within(JsonNode? value) => value switch
        {
            JsonObject inner when inner.Class() is not null =>
                rewrite(inner) is var rewritten && inner.Text("alias") is { Length: > 0 } alias ? rewritten.Named(alias) : rewritten,
            JsonObject other => new JsonObject(other.Select(property => KeyValuePair.Create(property.Key, Within(property.Value)))),
            JsonArray items => new JsonArray([.. items.Select(Within)]),
            _ => value?.DeepClone(),
        };
    }

    /// <summary>Adds a bucket column, computed from the keys, to a query's rows.</summary>
    /// <param name="query">The query.</param>
    /// <param name="columns">The names for its columns.</param>
    /// <param name="keys">The key columns.</param>
    /// <param name="buckets">The number of buckets.</param>
    public static JsonObject WithBucket(this JsonObject query, IEnumerable<string> columns, IEnumerable<string> keys, int buckets) =>
        QueryTree.Select(
            [QueryTree.Star(), Bucket(keys.Select(Column), buckets)],
            Subquery(query, "cluster part", new JsonArray([.. columns.Select(name => (JsonNode)name)])));

    /// <summary>Builds an expression that hashes values to a bucket number.</summary>
    public static JsonObject Bucket(IEnumerable<JsonNode> values, int buckets) =>

        // Hash twice: DuckDB's hash tables use the first hash, so a bucket's rows would otherwise collide in a few slots.
        Cast(Call("%", Call("hash", Call("hash", [.. values])), Cast(Constant(buckets), "UBIGINT")), "INTEGER").Named(WorkerRequest.Bucket);

    /// <summary>Groups by the first columns of the select list, or not at all.</summary>
    public static void GroupByFirst(this JsonObject select, int count)
    {
        select["aggregate_handling"] = "STANDARD_HANDLING";
        select["group_expressions"] = new JsonArray([.. Enumerable.Range(0, count).Select(Position)]);
        select["group_sets"] = count == 0
            ? new JsonArray()
            : new JsonArray(new JsonArray([.. Enumerable.Range(0, count).Select(index => (JsonNode)index)]));
    }

    public static JsonObject Table(string name) => new() { ["type"] = "BASE_TABLE", ["table_name"] = name };

    public static JsonObject Subquery(JsonNode query, string? alias, JsonNode? columns) => new()
    {
        ["type"] = "SUBQUERY",
        ["alias"] = alias ?? "",
        ["sample"] = null,
        ["subquery"] = new JsonObject { ["node"] = query, ["named_param_map"] = new JsonArray() },
        ["column_name_alias"] = columns?.DeepClone() ?? new JsonArray(),
    };

    /// <summary>The same expression under another name.</summary>
    public static JsonObject Named(this JsonNode expression, string name)
    {
        var named = expression.DeepClone().AsObject();
        named["alias"] = name;
        return named;
    }

    private static JsonObject Constant(string type, JsonValue value) =>
        new()
        {
            ["class"] = "CONSTANT",
            ["type"] = "VALUE_CONSTANT",
            ["value"] =
                new JsonObject { ["type"] = new JsonObject { ["id"] = type, ["type_info"] = null }, ["is_null"] = false, ["value"] = value }
        };

    private static JsonObject Constant(string type, long value) => Constant(type, JsonValue.Create(value));

    private static JsonObject Constant(string type, string value) => Constant(type, JsonValue.Create(value));
}
