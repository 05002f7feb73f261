using System.Text.Json.Nodes;
using Cluster.Data.Pipelines;
using Cluster.Formats;
using Cluster.Silo.Files;
using Cluster.Silo.Sql.Planning;
using Cluster.Silo.Sql.Splitting;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Streams.Sql.Rows;

/// <summary>Turns resolved expressions into the columns and conditions of relations.</summary>
internal sealed class Expressions(PlanningSession session, StreamTree tree)
{
    private int _columns;

    public static string? ColumnOf(JsonNode? value) => value?.PlainColumn() is { } name ? SqlText.Identifier(name) : null;

    public static bool HasColumns(JsonNode? value) => value.NodesOutsideSubqueries().Any(node => node.Class() == "COLUMN_REF");

    /// <summary>Copies an expression and rewrites its operands, but not the inside of a subquery.</summary>
    public static JsonObject Rewrite(JsonObject expression, Func<JsonObject, JsonObject> rewrite) => expression.WithInner(
        inner => expression.Class() == "SUBQUERY" && inner != expression["child"] ? inner.DeepClone().AsObject() : rewrite(inner));

    /// <summary>A string that is equal for equal expressions.</summary>
    public static string KeyOf(JsonObject expression)
    {
        var copy = expression.Named("");
        foreach (var node in copy.Nodes().ToList())
        {
            node.Remove("query_location");
            if (node.Text("alias") is "")
                node.Remove("alias");
        }

        return QueryTree.ToText(copy);
    }

    public string NewColumn() => FormattableString.Invariant($"\"cluster {_columns++}\"");

    /// <summary>Whether some rows are those of a joined table that has become a source.</summary>
    public bool IsFollowed(Relation rows) => rows switch
    {
        Scan scan => tree.Followed.ContainsKey(scan.Source),
        Filter filter => IsFollowed(filter.Input),
        JoinRelation join => IsFollowed(join.Left),
        _ => false,
    };

    /// <summary>The columns of a query that must be able to run by itself.</summary>
    public async Task<IReadOnlyList<ResultColumn>> DescribeAsync(JsonObject query)
    {
        try
        {
            return await session.DescribeAsync(query);
        }
        catch (TableException e) when (e.Message.Contains("Referenced ", StringComparison.Ordinal))
        {
            throw Correlated();
        }
    }

    public async Task<string> TextAsync(JsonNode value)
    {
        if (CurrentTime.ClockIn(value) is { } clock)
            throw Repeatable.Changing(clock);

        foreach (var query in value.Nodes().Where(node => node.Class() == "SUBQUERY" && !node.Above().Any(Tree.IsQuery)))
        {
            if (tree.HasSource(query["subquery"]!))
            {
                throw Refusal.Of(
                    "a subquery in an expression reads a source", "Move it to FROM and join it, or use IN, EXISTS or NOT EXISTS in WHERE.");
            }

            await ConstantAsync(query["subquery"]!["node"]!.AsObject());
        }

        return ColumnOf(value) ?? await session.ExpressionAsync(value);
    }

    /// <summary>Binds a query without a source.</summary>
    public async Task<ConstantRows> ConstantAsync(JsonObject query)
    {
        // By itself, the query would resolve an outer column "user" to the function of that name.
        if (query.Nodes().Any(node => SameEverywhere.IsPlainFunction(node.PlainColumn() ?? "")))
            throw Correlated();

        Repeatable.CheckSubqueries(QueryTree.SelectAll(Tree.Subquery(query.DeepClone(), null, null)));
        return new(await session.TextAsync(query), [.. (await DescribeAsync(query)).Select(_ => NewColumn())]);
    }

    /// <summary>Gives each value a column.</summary>
    public async Task<(Relation Rows, string[] Columns)> ProjectAsync(Relation rows, IEnumerable<JsonObject> values)
    {
        var (added, columns, unnested) = (new Dictionary<string, string>(), new List<string>(), new List<string>());
        foreach (var value in values)
        {
            var text = await TextAsync(value);
            columns.Add(ColumnOf(value) ?? added.GetValueOrDefault(text) ?? (added[text] = NewColumn()));
            if (value.NodesOutsideSubqueries().Any(Tree.IsUnnest))
                unnested.Add(columns[^1]);
        }

        var projection = new Projection(rows, added.ToDictionary(pair => pair.Value, pair => pair.Key)) { Unnested = [.. unnested] };
        return (added.Count == 0 ? rows : projection, [.. columns]);
    }

    /// <summary>Applies one of the conditions that AND connects in WHERE or HAVING.</summary>
    public async Task<Relation> FilterAsync(Relation rows, JsonObject condition) => CurrentTime.ClockIn(condition) is null
        ? rows.Where(await ConditionAsync(condition))
        : await new CurrentTime(session, this).FilterAsync(rows, condition);

    public async Task<Condition> ConditionAsync(JsonObject condition)
    {
        var (left, right) = (condition["left"], condition["right"]);
        (JsonNode?, JsonNode?)[] ordered = condition.Type() switch
        {
            "COMPARE_EQUAL" => [(left, right), (right, left)],
            "COMPARE_LESSTHAN" or "COMPARE_LESSTHANOREQUALTO" => [(left, right)],
            "COMPARE_GREATERTHAN" or "COMPARE_GREATERTHANOREQUALTO" => [(right, left)],
            "COMPARE_BETWEEN" => [(condition["lower"], condition["input"]), (condition["input"], condition["upper"])],
            _ => [],
        };
        var bounds = new List<(string, string, long)>();
        foreach (var (low, high) in ordered)
        {
            if (await ShiftedAsync(low!) is var (column, shift) && await ShiftedAsync(high!) is var (other, otherShift))
                bounds.Add((column, other, otherShift - shift));
        }

        return new(await TextAsync(condition))
        {
            Sides = HasColumns(left) && HasColumns(right) ? (await TextAsync(left!), await TextAsync(right!)) : null,
            IsEquality = condition.Type() is "COMPARE_EQUAL" or "COMPARE_NOT_DISTINCT_FROM",
            MatchesNull = condition.Type() == "COMPARE_NOT_DISTINCT_FROM",
            Bounds = [.. bounds],
            Required = [.. UnmatchedEvents.RequiredBy(condition).Select(ColumnOf).OfType<string>()],
        };
    }

    private static TableException Correlated() => Refusal.Of(
        "a subquery uses a column of the query around it",
        "Join instead. For the first rows of each key, use QUALIFY row_number() OVER (PARTITION BY ... ORDER BY ...) <= 3.");

    /// <summary>Recognizes a column plus or minus an interval of fixed length.</summary>
    private async Task<(string Column, long Shift)?> ShiftedAsync(JsonNode value)
    {
        if (ColumnOf(value) is { } plain)
            return (plain, 0);
        var sign = value.Text("function_name");
        if (sign is not ("+" or "-") || value["children"] is not (JsonArray and [var time, { } span]))
            return null;
        if (ColumnOf(time) is not { } column || span.Nodes().Any(node => node.Class() is "COLUMN_REF" or "SUBQUERY"))
            return null;
        return await TimeWindows.LengthAsync(span, session) is { } length ? (column, sign == "+" ? length : -length) : null;
    }
}
