using System.Text.Json.Nodes;
using Cluster.Silo.Sql.Splitting;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Planning;

/// <summary>
/// A SELECT on the source's route, and how it maps its input columns. Columns are identified by position; null means unknown.
/// </summary>
internal sealed class QueryLevel
{
    private static readonly string[] StarChanges = ["exclude_list", "qualified_exclude_list", "replace_list", "rename_list"];

    private readonly JsonObject _table;
    private readonly List<string> _inputs;
    private readonly ColumnNames _names;

    private QueryLevel(JsonObject select, JsonObject table, List<string> inputs, QueryAnalysis query) =>
        (Select, _table, _inputs, Query, _names) = (select, table, inputs, query, new ColumnNames(query));

    /// <summary>The node in the whole query.</summary>
    public JsonObject Select { get; }

    /// <summary>A copy of it that can run by itself.</summary>
    public QueryAnalysis Query { get; }

    /// <summary>The next SELECT on the route.</summary>
    public QueryLevel? Outer { get; set; }

    public bool Aggregates => new AggregateSteps(Query).IsNeeded;

    public bool IsDistinct => Select.Modifier("DISTINCT_MODIFIER") is not null;

    public IReadOnlyList<JsonObject> WindowCalls => new WindowSteps(Query).Windows;

    /// <summary>Whether the result for a row depends on other rows.</summary>
    public bool NeedsState => Aggregates || WindowCalls.Count > 0 || Select.Items("modifiers").Any();

    public static async Task<QueryLevel> ReadAsync(JsonObject select, JsonObject table, IEnumerable<string> below, PlanningSession session)
    {
        var inputs = Renamed(Renamed(below, table.NamedQuery()?["value"]!["aliases"]), table["column_name_alias"]);
        var alone = NestedQuery.Alone(select);
        var all = QueryTree.SelectAll(alone["from_table"]!.DeepClone());
        all["cte_map"] = alone["cte_map"]!.DeepClone();
        try
        {
            return new QueryLevel(select, table, [.. inputs], new QueryAnalysis(
                alone,
                await session.DescribeAsync(alone).ConfigureAwait(false),
                [.. (await session.DescribeAsync(all).ConfigureAwait(false)).Select(column => column.Name)]));
        }
        catch (Cluster.Formats.TableException e) when (e.Message.Contains("Referenced ", StringComparison.Ordinal))
        {
            throw Refusal.Of(
                "the subquery that reads the stream uses a column of the query around it",
                "Group the stream by that column in WITH, and join the result.");
        }

        static IEnumerable<string> Renamed(IEnumerable<string> names, JsonNode? aliases) =>
            names.Select((name, i) => aliases is JsonArray given && i < given.Count ? (string)given[i]! : name);
    }

    /// <summary>Returns the input column that an expression refers to.</summary>
    public int? InputOf(JsonObject? value) => (value?["column_names"] as JsonArray)?.Select(name => (string)name!).ToArray() switch
    {
        [var name] => PlaceOf(name, _inputs),
        [var table, var name] when SqlText.IsSameName(table, PartitionedTable.AliasOf(_table)) => PlaceOf(name, _inputs),
        _ => null,
    };

    /// <summary>Returns the result column that passes an input column through unchanged.</summary>
    public int? OutputOf(int input) =>
        _names.Items.FirstOrDefault(item => item.Class() == "STAR" ? Passes(item, _inputs[input]) : InputOf(item) == input) is { } found
            ? OutputNamed(found.Text("alias") is { Length: > 0 } alias ? alias : _inputs[input])
            : null;

    /// <summary>A query that counts the rows from below that pass WHERE; null unless that is a plain condition on these rows.</summary>
    public JsonObject? CountPassing()
    {
        if (Select["from_table"] != _table || Select["where_clause"] is not { } condition)
            return null;
        if (condition.Nodes().Any(node => node.Class() == "SUBQUERY" || (node.Class() == "COLUMN_REF" && InputOf(node) is null)))
            return null;

        var count = QueryTree.Select([Tree.Call("count_star")], _table.DeepClone());
        count["where_clause"] = condition.DeepClone();
        return count;
    }

    /// <summary>Why the SELECT mixes rows of several windows, phrased to follow "it"; null if it does not.</summary>
    /// <param name="bounds">The input columns that each identify the window.</param>
    public string? MixesWindows(IReadOnlyCollection<int> bounds)
    {
        return Select.Modifier("LIMIT_MODIFIER") is not null ? "has LIMIT"
            : Aggregates && new AggregateSteps(Query).PlainGroups()?.Any(IsBound) != true ? "aggregates"
            : WindowCalls.FirstOrDefault(call => !call.Items("partitions").Select(Resolve).Any(IsBound)) is { } other
                ? $"calls {other.Text("function_name")}"
            : IsDistinct && bounds.All(bound => OutputOf(bound) is null) ? "has DISTINCT"
            : null;

        bool IsBound(JsonObject? expression) => InputOf(expression) is { } input && bounds.Contains(input);
    }

    /// <summary>The result columns that identify a row, given those that identify a row from below.</summary>
    public IReadOnlyList<int>? Key(IReadOnlyList<int>? below)
    {
        if (new[] { Select["select_list"], Select["modifiers"] }.SelectMany(Tree.Nodes).Any(node => node.IsUnnest()))
            return null;

        var key = Aggregates ? All(new AggregateSteps(Query).PlainGroups()?.Select(OutputOf))
            : Select["from_table"] == _table ? All(below?.Select(OutputOf))
            : null;
        foreach (var call in WindowCalls.Where(call => call.Type() == "WINDOW_ROW_NUMBER"))
            key ??= All(call.Items("partitions").Select(Resolve).Concat(HighestRank(call) == 1 ? [] : [call]).Select(OutputOf));

        return key ?? (IsDistinct ? [.. Enumerable.Range(0, Query.Columns.Count)] : null);

        static List<int>? All(IEnumerable<int?>? places) => places?.Contains(null) == false ? [.. places.OfType<int>().Distinct()] : null;
    }

    /// <summary>The highest value of a window function that QUALIFY, or the WHERE of the next SELECT, lets through.</summary>
    public long? HighestRank(JsonObject call)
    {
        if (Bound(Query.Query["qualify"], value => Resolve(value) is { } same && _names.Key(same) == _names.Key(call)) is { } qualified)
            return qualified;
        if (Outer is not { } outer || Select.Items("modifiers").Any() || OutputOf(call) is not { } place)
            return null;
        return Bound(outer.Select["where_clause"], value => outer.InputOf(value) == place);
    }

    private static long? Bound(JsonNode? condition, Func<JsonObject, bool> isRank) => condition?.Type() switch
    {
        "CONJUNCTION_AND" => condition.Items("children").Min(part => Bound(part, isRank)),
        "COMPARE_EQUAL" or "COMPARE_LESSTHANOREQUALTO" when isRank(condition["left"]!.AsObject()) => condition["right"]!.IntegerValue(),
        "COMPARE_LESSTHAN" when isRank(condition["left"]!.AsObject()) => condition["right"]!.IntegerValue() - 1,
        "COMPARE_BETWEEN" when isRank(condition["input"]!.AsObject()) => condition["upper"]!.IntegerValue(),
        _ => null,
    };

    private static int? PlaceOf(string name, IEnumerable<string> names) =>
        names.Index().Where(other => SqlText.IsSameName(other.Item, name)).ToList() is [var only] ? only.Index : null;

    private int? OutputNamed(string name) => PlaceOf(name, Query.Columns.Select(column => column.Name));

    private int? OutputOf(JsonObject? expression) => expression is null ? null
        : InputOf(expression) is { } input ? OutputOf(input)
        : _names.PlaceOf(expression, Query.Columns.Count)
            ?? OutputNamed(_names.Items.FirstOrDefault(item => _names.Key(item) == _names.Key(expression)).Text("alias") ?? "");

    /// <summary>Resolves an alias to its expression, and returns other expressions unchanged. Null if the name is ambiguous.</summary>
    private JsonObject? Resolve(JsonObject expression) => (expression.PlainColumn() is { } name ? _names.Named(name) : []) switch
    {
        [] => expression,
        [var place] when !_names.IsInput(expression.PlainColumn()!) || _names.Key(_names.Items[place]) == _names.Key(expression) =>
            _names.Items[place],
        _ => null,
    };

    private bool Passes(JsonObject star, string column) =>
        (star.Text("relation_name") is "" || SqlText.IsSameName(star.Text("relation_name"), PartitionedTable.AliasOf(_table)))
        && PlaceOf(column, _inputs) is not null
        && !StarChanges.SelectMany(list => star[list] as JsonArray ?? []).Any(change => SqlText.IsSameName(ChangedColumn(change), column));

    private static string? ChangedColumn(JsonNode? change)
    {
        if (change is JsonValue)
            return (string?)change;
        return change.Text("column") ?? change.Text("key") ?? change!["key"].Text("column");
    }
}
