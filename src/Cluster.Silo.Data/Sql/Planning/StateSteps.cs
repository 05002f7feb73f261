using System.Text.Json.Nodes;
using Cluster.Silo.Sql.Splitting;
using Cluster.Sql.Protocol;
using static Cluster.Silo.Sql.Planning.ContinuousPlan;

namespace Cluster.Silo.Sql.Planning;

/// <summary>The splitter's two steps for the first SELECT that needs state, and the step between them that keeps the state small.</summary>
internal sealed record StateSteps(JsonObject Partial, JsonObject Combine, JsonObject Merge, IReadOnlyList<string> Keys)
{
    public const string Remedy = "Give columns distinct names, repeat an expression instead of its alias, and move everything but the "
        + "grouping to an outer query.";

    /// <param name="level">The SELECT.</param>
    /// <param name="bounds">If windows close: the columns from below that identify the window, and the microseconds to its end.</param>
    public static StateSteps Of(QueryLevel level, IReadOnlyDictionary<int, long>? bounds)
    {
        var closes = bounds is not null;
        var (steps, combine) = ClearNames.OfColumns(level.Query) is { } unclear ? throw Refusal.Of($"it {unclear}", Remedy)
            : level.Aggregates ? OfGroups(level.Query, closes)
            : level.WindowCalls.Count > 0 ? OfRanks(level, closes)
            : OfRows(level, closes);

        // The step has lost the query's aliases, so an alias "user" would silently become the function of that name.
        if (!steps.GivesResult && new[] { steps.Part["select_list"], steps.Part["where_clause"] }.SelectMany(Tree.Nodes)
            .Select(node => node.PlainColumn()).OfType<string>().Except(level.Query.Inputs, StringComparer.OrdinalIgnoreCase)
            .FirstOrDefault(SameEverywhere.IsPlainFunction) is { } name)
        {
            throw Refusal.Of($"{name} is not clearly a column", "Put its table's name before it, or choose another alias.");
        }

        var partial = QueryTree.SelectAll(
            Tree.Subquery(steps.Part, "cluster part", new JsonArray([.. steps.Columns.Select(column => (JsonNode)column)])));
        if (bounds is not null)
        {
            var bound = steps.Part.Items("select_list").FirstOrDefault(item => bounds.ContainsKey(level.InputOf(item) ?? -1))
                ?? throw Refusal.Of("it names its window only by an alias", "Use window_start or window_end itself.");
            var end = Tree.Call(
                "+", Tree.Call("epoch_us", Tree.Column(bound.Text("alias")!)), Tree.Constant(bounds[level.InputOf(bound)!.Value]));
            steps.Part["select_list"]!.AsArray()
                .Add((steps.GivesValues ? Tree.Cast(Tree.Constant(1), "BIGINT") : Tree.Call("count_star")).Named(WindowRows));
            partial["select_list"]!.AsArray().Add(end.Named(WindowEnd));
            combine["select_list"]!.AsArray().Add(Tree.Cast(CountOf(combine, steps), "BIGINT").Named(WindowRows));
            combine["select_list"]!.AsArray().Add(end.Named(WindowEnd));
        }

        if (combine["qualify"] is not null)
        {
            var pruned = combine.DeepClone().AsObject();
            pruned["from_table"] = Tree.Subquery(partial, PartsTable, null);
            partial = pruned;
        }

        return new StateSteps(partial, combine, steps.Merge, steps.Keys);
    }

    /// <summary>Adds all columns as final sort keys of a query with LIMIT. Otherwise tied rows could alternate between epochs.</summary>
    public static void BreakTies(JsonObject query, int columns)
    {
        if (query.Modifier("LIMIT_MODIFIER") is null)
            return;

        var order = query.Modifier("ORDER_MODIFIER")
            ?? throw Refusal.Of("LIMIT and OFFSET without ORDER BY depend on the order in which rows arrive", "Add ORDER BY.");
        if (order.Items("orders").First()["expression"]!.Class() != "STAR")
            ThenBy(order, Enumerable.Range(0, columns).Select(Tree.Position));
    }

    private static (Steps, JsonObject) OfGroups(QueryAnalysis query, bool closes)
    {
        // A window that closes may keep all its values, for a median, say.
        var steps = new AggregateSteps(query) { IsContinuous = true }.Split(out var obstacle)
            ?? (closes ? new AggregateSteps(query, givesValues: true) { IsContinuous = true }.Split(out obstacle) : null)
            ?? throw Refusal.Of(obstacle!, obstacle!.Split(' ')[^1] switch
            {
                "merged" => "The stream would have to keep every row. "
                    + "Use count, sum, avg, min, max, arg_min or arg_max, or windows with lateness.",
                "order" => "The stream would have to keep every row. Use an aggregate without ORDER BY, or windows with lateness.",
                "list" => "Keep the first rows with QUALIFY row_number() OVER (ORDER BY ...) <= 3, or use windows with lateness. "
                    + "To compare two values, use greatest or least.",
                _ => Remedy,
            });
        if (steps.GivesValues)
            return (steps, AllOf(steps));

        var groups = steps.Part.Items("group_expressions").Count();
        var combine = QueryTree.Select(
            steps.Part.Items("select_list").Zip(steps.Columns).Select((column, i) => i < groups
                ? Tree.Column(column.Second)
                : Combined(column.First.Text("function_name")!, Tree.Column(column.Second)).Named(column.Second)),
            Tree.Table(PartsTable));
        combine.GroupByFirst(groups);
        return (steps, combine);
    }

    private static JsonObject Combined(string aggregate, JsonObject partial) => aggregate switch
    {
        "count" or "count_star" => Tree.Cast(Tree.Call("sum", partial), "BIGINT"),
        "sum" or "count_if" or "countif" => Tree.Call("sum", partial),
        "min" or "max" or "bool_and" or "bool_or" or "bit_and" or "bit_or" or "bit_xor" => Tree.Call(aggregate, partial),
        DistinctSketch.Build => Tree.Call(DistinctSketch.Merge, partial),
        _ => throw new ArgumentOutOfRangeException(nameof(aggregate), aggregate, "There is no rule to combine this aggregate."),
    };

    /// <summary>A row that has dropped out of the first ranks never returns to them, so the state needs only these.</summary>
    private static (Steps, JsonObject) OfRanks(QueryLevel level, bool closes)
    {
        const string Ranks = "Keep the first rows of each key with QUALIFY row_number() OVER (PARTITION BY ... ORDER BY ...) <= 3, "
            + "or aggregate first, or partition by a window that has lateness.";
        var steps = new WindowSteps(level.Query) { IsContinuous = true }.Split(out var obstacle) ?? throw Refusal.Of(obstacle!, Ranks);
        var (combine, first) = (AllOf(steps), level.WindowCalls[0]);
        if (first.Type() is "WINDOW_ROW_NUMBER" or "WINDOW_RANK" or "WINDOW_RANK_DENSE"
            && level.WindowCalls.DistinctBy(new ColumnNames(level.Query).Key).Count() == 1 && level.HighestRank(first) is { } highest)
        {
            var calls = steps.Merge.Nodes().Where(node => node.Class() == "WINDOW").ToList();
            calls.FindAll(call => call.Type() == "WINDOW_ROW_NUMBER").ForEach(call => ThenBy(call, steps.Columns.Select(Tree.Column)));
            if (calls[0].Nodes().Select(node => node.PlainColumn()).OfType<string>().Except(steps.Columns).FirstOrDefault() is { } alias)
                throw Refusal.Of($"it uses the alias {alias} in OVER", "Repeat the expression there, or compute it in a subquery.");

            combine["qualify"] = Tree.Compare("COMPARE_LESSTHANOREQUALTO", calls[0].Named(""), Tree.Constant(Math.Max(1, highest)));
        }
        else if (!closes)
        {
            throw Refusal.Of("its window functions would need every row of the stream", Ranks);
        }

        return (steps, combine);
    }

    private static (Steps, JsonObject) OfRows(QueryLevel level, bool closes)
    {
        var query = level.Query.Query;
        var limit = Limits.OfPart(query.Modifier("LIMIT_MODIFIER"), int.MaxValue);
        if (limit is null && !level.IsDistinct)
            throw Refusal.Of("it sorts all rows of the stream", "Add LIMIT, or sort when you query the view.");

        if (closes)
            throw Refusal.Of("it has DISTINCT over windows with lateness", "Use GROUP BY ALL instead.");

        var steps = new RowSteps(level.Query, int.MaxValue).Split(out var obstacle) ?? throw Refusal.Of(obstacle!, Remedy);
        var combine = AllOf(steps);
        JsonNode?[] modifiers = [query.Modifier("DISTINCT_MODIFIER"), limit is null ? null : steps.Merge.Modifier("ORDER_MODIFIER"), limit];
        combine["modifiers"] = new JsonArray([.. modifiers.OfType<JsonNode>().Select(modifier => modifier.DeepClone())]);
        return (steps, combine);
    }

    /// <summary>The number of input rows that a combined row represents. A partition's first row also counts the dropped rows.</summary>
    private static JsonObject CountOf(JsonObject combine, Steps steps)
    {
        if (combine["qualify"]?["left"] is not { } rank)
            return steps.GivesValues ? Tree.Column(WindowRows) : Tree.Call("sum", Tree.Column(WindowRows));

        var (number, total) = (rank.DeepClone(), rank.DeepClone());
        (number["type"], number["function_name"]) = ("WINDOW_ROW_NUMBER", "row_number");
        (total["type"], total["function_name"], total["children"]) = ("WINDOW_AGGREGATE", "sum", new JsonArray(Tree.Column(WindowRows)));
        (total["orders"], total["start"], total["end"]) = (new JsonArray(), "UNBOUNDED_PRECEDING", "CURRENT_ROW_RANGE");
        return Tree.If(Tree.Compare("COMPARE_EQUAL", number, Tree.Constant(1)), total, Tree.Constant(0));
    }

    private static JsonObject AllOf(Steps steps) => QueryTree.Select(steps.Columns.Select(Tree.Column), Tree.Table(PartsTable));

    private static void ThenBy(JsonObject sorted, IEnumerable<JsonObject> values)
    {
        foreach (var value in values)
        {
            sorted["orders"]!.AsArray()
                .Add(new JsonObject { ["type"] = "ORDER_DEFAULT", ["null_order"] = "ORDER_DEFAULT", ["expression"] = value });
        }
    }
}
