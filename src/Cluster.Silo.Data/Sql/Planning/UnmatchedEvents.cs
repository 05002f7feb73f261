using System.Text.Json.Nodes;
using Cluster.Formats;
using Cluster.Silo.Sql.Splitting;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Planning;

/// <summary>Plans the query that finds the events which an inner join with a table drops. They add nothing to the partial rows.</summary>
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
            var joins = JoinsOf(table).FindAll(join => NeedsMatch(join, table));
            if (joins.Count > 0)
            {
                // After a comma, WHERE has the condition of the join.
                var filtered = joins.Exists(join => join.Text("ref_type") == "CROSS") ? select["from_table"]! : table;
                var before = await NumbersAsync(select, table, table, session).ConfigureAwait(false);
                var after = await NumbersAsync(select, select["from_table"]!, filtered, session).ConfigureAwait(false);
                queries.Add($"(({before}) EXCEPT ({after}))");
            }

            PassNumber(select, table);
        }

        return queries.Count == 0 ? null : $"SELECT list(n ORDER BY n) AS events FROM ({string.Join(" UNION ", queries)}) t(n)";
    }

    /// <summary>
    /// Whether whole events can wait: either all rows of an event find a match or none does, and nothing else in FROM drops them.
    /// After <c>unnest</c>, or when one table leads to the next, single rows must wait instead.
    /// </summary>
    public static async Task<bool> SufficeAsync(ContinuousPlan plan, IReadOnlyList<ResultColumn> source, PlanningSession session)
    {
        if (await ParseAsync(plan, source, session).ConfigureAwait(false) is not { } root)
            return true;

        var hasOtherRows = HasPositions(root);
        foreach (var (select, table) in new SourceRoute(root, SourceIn(root)).Stops)
        {
            var joins = JoinsOf(table);
            foreach (var join in joins.Exists(join => NeedsMatch(join, table)) ? joins.Where(join => !KeepsRows(join)) : [])
            {
                var isByEvent = join == joins[0] || await NeedsOnlyEventAsync(select, join, table, session).ConfigureAwait(false);
                var expandsEvent = OtherSide(join, table).Any(node => node.Type() == "TABLE_FUNCTION" || node.IsUnnest());
                var isPlainLookup = isByEvent && !expandsEvent && NeedsMatch(join, table);
                if (hasOtherRows || !isPlainLookup)
                    return false;
            }

            // The windows of a hop are all for the same event.
            var items = select.Items("select_list").Where(item => item.Text("alias") != TimeWindows.Columns[0]);
            hasOtherRows |= joins.Count > 0 || items.SelectMany(Tree.Nodes).Any(node => node.IsUnnest());
        }

        return true;

        static bool KeepsRows(JsonObject join) => join.Text("join_type") is "LEFT" or "RIGHT";
    }

    /// <summary>Returns the partial step, or null if it reads no table that can change.</summary>
    private static async Task<JsonObject?> ParseAsync(ContinuousPlan plan, IReadOnlyList<ResultColumn> source, PlanningSession session)
    {
        if (!plan.Tables.Any(table => table.Query.Length > 0 && plan.Partial.Contains(table.Name, StringComparison.Ordinal)))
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
        join.Text("join_type") is "INNER" or "SEMI" && OtherSide(join, events).Any(node => node.Type() == "BASE_TABLE");

    /// <summary>Whether a join's condition needs no column of the joins before it.</summary>
    private static async Task<bool> NeedsOnlyEventAsync(JsonObject select, JsonObject join, JsonObject events, PlanningSession session)
    {
        if (join.Text("ref_type") is "CROSS" or "NATURAL")
            return false;

        var alone = join.DeepClone();
        alone[SideOf(join, events)] = events.DeepClone();
        var query = QueryTree.Select([Tree.Constant(1)], alone);
        query["cte_map"] = NestedQuery.Alone(select)["cte_map"]!.DeepClone();
        try
        {
            await session.DescribeAsync(query).ConfigureAwait(false);
            return true;
        }
        catch (TableException)
        {
            // The whole step binds, so only a column of the joins that were left out can be missing.
            return false;
        }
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

    /// <summary>Selects the numbers in a part of FROM, with the conditions of WHERE that need only <paramref name="filtered"/>.</summary>
    private static async Task<string> NumbersAsync(JsonObject select, JsonNode from, JsonNode filtered, PlanningSession session)
    {
        var conditions = new List<JsonNode>();
        foreach (var condition in Split(select["where_clause"]))
        {
            try
            {
                await session.DescribeAsync(Query(filtered, condition.DeepClone())).ConfigureAwait(false);
                conditions.Add(condition.DeepClone());
            }
            catch (TableException e) when (e.Message.Contains("referenced ", StringComparison.OrdinalIgnoreCase))
            {
                // The condition needs a column of another table, or an alias of the select list.
            }
        }

        return await session.TextAsync(Query(from, Tree.All(conditions))).ConfigureAwait(false);

        JsonObject Query(JsonNode rows, JsonNode? condition)
        {
            var query = QueryTree.Select([Tree.Column(Number)], rows.DeepClone());
            (query["cte_map"], query["where_clause"]) = (NestedQuery.Alone(select)["cte_map"]!.DeepClone(), condition);
            return query;
        }

        static IEnumerable<JsonNode> Split(JsonNode? condition) => condition is null ? []
            : condition.Type() == "CONJUNCTION_AND" ? condition.Items("children").SelectMany(Split)
            : [condition];
    }
}
