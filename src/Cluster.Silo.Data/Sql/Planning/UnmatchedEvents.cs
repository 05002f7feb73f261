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
        var tables = plan.Tables.Where(table => table.Query.Length > 0 && plan.Partial.Contains(table.Name, StringComparison.Ordinal));
        if (!tables.Any())
            return null;

        session.Declare(ContinuousPlan.SourceTable, source);
        foreach (var table in plan.Tables)
            session.Declare(table.Name, table.Columns);

        // The number of the event would shift the columns that the query names by position.
        var root = await session.ParseAsync(plan.Partial).ConfigureAwait(false);
        if (root.Nodes().Any(node => node.Class() == "POSITIONAL_REFERENCE"))
            return null;

        var numbered = await session.ParseAsync($"SELECT *, row_number() OVER () - 1 AS \"{Number}\" FROM \"{ContinuousPlan.SourceTable}\"")
            .ConfigureAwait(false);
        var events = Tree.Subquery(numbered, ContinuousPlan.SourceTable, null);
        root.Nodes().First(node => node.Text("table_name") == ContinuousPlan.SourceTable).ReplaceWith(events);
        var queries = new List<string>();
        foreach (var (select, table) in new SourceRoute(root, events).Stops)
        {
            var joins = table.Above().TakeWhile(node => node.Type() == "JOIN").Where(MayDropRows).ToList();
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

    private static bool MayDropRows(JsonObject join) =>
        join.Text("join_type") is "INNER" or "SEMI" && join["right"]!.Type() != "TABLE_FUNCTION";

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
