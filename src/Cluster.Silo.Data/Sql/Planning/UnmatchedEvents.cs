using System.Text.Json.Nodes;
using Cluster.Formats;
using Cluster.Silo.Sql.Splitting;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Planning;

/// <summary>Plans the query that finds the events which an inner join, IN or EXISTS drops because a table lacks their row.</summary>
internal static class UnmatchedEvents
{
    private const string Number = "cluster event";

    /// <summary>Returns a query whose only value lists the indexes of those events, or null if the partial step has no such join.</summary>
    public static async Task<string?> PlanAsync(ContinuousPlan plan, IReadOnlyList<ResultColumn> source, PlanningSession session)
    {
        if (await ParseAsync(plan, source, session).ConfigureAwait(false) is not { } root || HasPositions(root))
            return null;

        var numbered = await session.ParseAsync($"SELECT *, row_number() OVER () - 1 AS \"{Number}\" FROM \"{ContinuousPlan.SourceTable}\"")
            .ConfigureAwait(false);
        var events = Tree.Subquery(numbered, ContinuousPlan.SourceTable, null);
        SourceIn(root).ReplaceWith(events);
        var queries = new List<string>();
        foreach (var (select, table) in new SourceRoute(root, events).Stops)
        {
            var (joins, conditions) = (JoinsOf(table).FindAll(join => NeedsMatch(join, table)), ConditionsOf(select));
            if (joins.Count > 0 || conditions.Exists(LooksUp))
            {
                // After a comma, WHERE has the condition of the join.
                var filtered = joins.Exists(join => join.Text("ref_type") == "CROSS") ? select["from_table"]! : table;
                var joined = joins.Count > 0 ? select["from_table"]! : table;
                var before = await NumbersAsync(select, table, table, conditions.Where(one => !LooksUp(one)), session)
                    .ConfigureAwait(false);
                var after = await NumbersAsync(select, joined, filtered, conditions, session).ConfigureAwait(false);
                queries.Add($"(({before}) EXCEPT ({after}))");
            }

            PassNumber(select, table);
        }

        return queries.Count == 0 ? null : $"SELECT list(n ORDER BY n) AS events FROM ({string.Join(" UNION ", queries)}) t(n)";
    }

    /// <summary>
    /// Whether whole events can wait: either all rows of an event find a match or none does, and nothing else in FROM drops them.
    /// After <c>unnest</c>, or when one table leads to the next, single rows must wait instead. A result that can change does not wait,
    /// but follows its tables.
    /// </summary>
    public static async Task<bool> SufficeAsync(ContinuousPlan plan, IReadOnlyList<ResultColumn> source, PlanningSession session)
    {
        if (await ParseAsync(plan, source, session).ConfigureAwait(false) is not { } root)
            return true;

        if (!plan.IsAppendOnly)
            return false;

        var (hasOtherRows, hasHop, hadOptionalValues) = (HasPositions(root), false, false);
        foreach (var (select, table) in new SourceRoute(root, SourceIn(root)).Stops)
        {
            var (joins, conditions) = (JoinsOf(table), ConditionsOf(select));
            var filters = conditions.FindAll(one => !LooksUp(one) && !WantsNoMatch(one));
            var dropsByOptionalValue = hadOptionalValues && conditions.Count + joins.Count > 0;
            if (dropsByOptionalValue || filters.Concat(joins.Select(join => join["condition"])).Any(ReadsTable))
                return false;

            var hasOptionalValues = ReadsTable(select["select_list"]) || joins.Exists(join => KeepsRows(join) && HasTable(join, table));
            hadOptionalValues |= hasOptionalValues;

            // The windows of a hop share their match, unless a condition tells them apart.
            var parts = joins.SelectMany(join => new[] { join["condition"], join["using_columns"], join["ref_type"] }).Concat(conditions);
            hasOtherRows |= hasHop && parts.Any(MayNameWindow);
            foreach (var condition in conditions.Where(LooksUp).Concat(hasOptionalValues ? filters : []))
            {
                var isForRows = hasOtherRows && LooksUp(condition);
                if (isForRows || !await BindsAsync(select, table, condition, session).ConfigureAwait(false))
                    return false;
            }

            foreach (var join in joins.Exists(join => NeedsMatch(join, table)) ? joins.Where(join => !KeepsRows(join)) : [])
            {
                var isByEvent = join == joins[0] || await NeedsOnlyEventAsync(select, join, table, session).ConfigureAwait(false);
                var expandsEvent = OtherSide(join, table).Any(node => node.Type() == "TABLE_FUNCTION" || node.IsUnnest());
                var isPlainLookup = isByEvent && !expandsEvent && NeedsMatch(join, table);
                if (hasOtherRows || !isPlainLookup)
                    return false;
            }

            var items = select.Items("select_list").ToLookup(item => TimeWindows.Columns.Contains(item.Text("alias")));
            var selectsWindow = hasHop && items[false].Any(MayNameWindow);
            hasOtherRows |= joins.Count > 0 || selectsWindow || items[false].Any(HasUnnest);
            hasHop |= items[true].Any(HasUnnest);
        }

        return true;

        static bool KeepsRows(JsonObject join) => join.Text("join_type") is "LEFT" or "RIGHT";

        static bool HasUnnest(JsonObject item) => item.Nodes().Any(node => node.IsUnnest());

        static bool MayNameWindow(JsonNode? part) => part is not null && QueryTree.ToText(part) is var text
            && TimeWindows.Columns.Append("NATURAL").Any(name => text.Contains(name, StringComparison.OrdinalIgnoreCase));
    }

    /// <summary>The columns that must not be NULL if a condition is to hold. The list may be incomplete.</summary>
    public static IEnumerable<JsonNode> RequiredBy(JsonObject condition)
    {
        JsonNode?[] operands = condition.Type() switch
        {
            "COLUMN_REF" => [condition],
            "COMPARE_DISTINCT_FROM" or "COMPARE_NOT_DISTINCT_FROM" => [],
            "COMPARE_IN" or "COMPARE_NOT_IN" or "OPERATOR_IS_NOT_NULL" => [condition["children"]![0]],
            _ when condition.Text("function_name") is "~~" or "~~*" or "!~~" or "!~~*" => [.. condition.Items("children")],
            _ => [condition["left"], condition["right"], condition["input"]],
        };
        return operands.OfType<JsonObject>().Where(operand => operand.Class() == "COLUMN_REF");
    }

    /// <summary>Returns the partial step, or null if it reads no table that can change.</summary>
    private static async Task<JsonObject?> ParseAsync(ContinuousPlan plan, IReadOnlyList<ResultColumn> source, PlanningSession session)
    {
        if (!plan.Tables.Any(table => table.Query.Length > 0 && table.IsReadBy(plan.Partial)))
            return null;

        session.Declare(ContinuousPlan.SourceTable, source);
        foreach (var table in plan.Tables)
            session.Declare(table.Name, table.Columns);

        return await session.ParseAsync(plan.Partial).ConfigureAwait(false);
    }

    /// <summary>The number of the event would shift the columns that a query names by position.</summary>
    private static bool HasPositions(JsonObject root) => root.Nodes().Any(node => node.Class() == "POSITIONAL_REFERENCE");

    private static JsonObject SourceIn(JsonObject root) =>
        root.Nodes().First(node => node.Text("table_name") == ContinuousPlan.SourceTable);

    private static List<JsonObject> JoinsOf(JsonObject events) => [.. events.Above().TakeWhile(node => node.Type() == "JOIN")];

    private static string SideOf(JsonObject join, JsonObject events) => join["left"].Nodes().Contains(events) ? "left" : "right";

    private static IEnumerable<JsonObject> OtherSide(JsonObject join, JsonObject events) =>
        join[SideOf(join, events) == "left" ? "right" : "left"].Nodes();

    /// <summary>Whether a join drops the events that have no match in a table.</summary>
    private static bool NeedsMatch(JsonObject join, JsonObject events) =>
        join.Text("join_type") is "INNER" or "SEMI" && HasTable(join, events);

    private static bool HasTable(JsonObject join, JsonObject events) => OtherSide(join, events).Any(node => node.Type() == "BASE_TABLE");

    private static bool ReadsTable(JsonNode? part) => part.Nodes().Any(node => node.Type() == "BASE_TABLE");

    /// <summary>Whether a condition is NOT EXISTS, or tests a column for NULL. A row that a table gains later admits no event.</summary>
    private static bool WantsNoMatch(JsonObject condition) => condition.Type() switch
    {
        "OPERATOR_NOT" => condition["children"]![0]!.Text("subquery_type") == "EXISTS",
        "OPERATOR_IS_NULL" => condition["children"]![0]!.Class() == "COLUMN_REF",
        _ => false,
    };

    /// <summary>Whether a condition is an IN or EXISTS over a table.</summary>
    private static bool LooksUp(JsonObject condition) =>
        condition.Text("subquery_type") is "ANY" or "EXISTS" && ReadsTable(condition["subquery"]);

    private static List<JsonObject> ConditionsOf(JsonObject select) => [.. Tree.Split(select["where_clause"])];

    /// <summary>Whether a join's condition needs no column of the joins before it.</summary>
    private static async Task<bool> NeedsOnlyEventAsync(JsonObject select, JsonObject join, JsonObject events, PlanningSession session)
    {
        if (join.Text("ref_type") is "CROSS" or "NATURAL")
            return false;

        var alone = join.DeepClone();
        alone[SideOf(join, events)] = events.DeepClone();
        return await BindsAsync(select, alone, null, session).ConfigureAwait(false);
    }

    /// <summary>Whether a part of FROM has all the columns that it and a condition need.</summary>
    private static async Task<bool> BindsAsync(JsonObject select, JsonNode from, JsonNode? condition, PlanningSession session)
    {
        try
        {
            await session.DescribeAsync(Query(select, Tree.Constant(1), from, condition?.DeepClone())).ConfigureAwait(false);
            return true;
        }
        catch (TableException e) when (e.Message.Contains("Binder Error", StringComparison.Ordinal))
        {
            // The whole step binds, so only a column of another table or an alias of the select list can be missing.
            return false;
        }
    }

    private static JsonObject Query(JsonObject select, JsonObject value, JsonNode from, JsonNode? condition)
    {
        var query = QueryTree.Select([value], from.DeepClone());
        (query["cte_map"], query["where_clause"]) = (NestedQuery.Alone(select)["cte_map"]!.DeepClone(), condition);
        return query;
    }

    /// <summary>Makes the number the last column of a SELECT.</summary>
    private static void PassNumber(JsonObject select, JsonObject table)
    {
        foreach (var star in select["select_list"].NodesOutsideSubqueries().Where(HasNumber).ToList())
            star["exclude_list"]!.AsArray().Add((JsonNode)Number);

        select["select_list"]!.AsArray().Add(Tree.Column(Number));

        bool HasNumber(JsonObject node) => node.Class() == "STAR" && node["expr"] is null
            && (node.Text("relation_name") is "" || SqlText.IsSameName(node.Text("relation_name"), PartitionedTable.AliasOf(table)));
    }

    /// <summary>Selects the numbers in a part of FROM, with those of some conditions that need only <paramref name="filtered"/>.</summary>
    private static async Task<string> NumbersAsync(
        JsonObject select, JsonNode from, JsonNode filtered, IEnumerable<JsonObject> conditions, PlanningSession session)
    {
        var bound = new List<JsonNode>();
        foreach (var condition in conditions)
        {
            if (await BindsAsync(select, filtered, condition, session).ConfigureAwait(false))
                bound.Add(condition.DeepClone());
        }

        return await session.TextAsync(Query(select, Tree.Column(Number), from, Tree.All(bound))).ConfigureAwait(false);
    }
}
