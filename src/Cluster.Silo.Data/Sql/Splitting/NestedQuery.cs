using System.Text.Json.Nodes;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Splitting;

/// <summary>
/// A nested query that reads most of the outer query's input, such as an aggregating subquery. It can be split on its own, and one silo
/// runs the outer query over its result.
/// </summary>
internal sealed class NestedQuery
{
    private readonly JsonObject _root;
    private readonly IReadOnlyList<ResultColumn> _columns;
    private readonly JsonObject _node;

    public NestedQuery(QueryAnalysis query, JsonObject node) => (_root, _columns, _node) = (query.Query, query.Columns, node);

    /// <summary>The query as a standalone statement, with the WITH queries that it uses. It fails to bind if it is correlated.</summary>
    public string Statement => QueryTree.ToStatement(Alone(_node));

    /// <summary>A copy of a query within another, with the queries of WITH that it uses.</summary>
    public static JsonObject Alone(JsonObject query)
    {
        var alone = query.DeepClone().AsObject();
        var own = alone["cte_map"]!["map"]!.AsArray();
        var visible = query.VisibleQueries();
        for (var i = visible.Count - 1; i >= 0; i--)
        {
            if (alone.Nodes()
                .Any(node => string.Equals(node.Text("table_name"), visible[i].Text("key"), StringComparison.OrdinalIgnoreCase)))
            {
                own.Insert(0, visible[i].DeepClone());
            }
        }

        return alone;
    }

    /// <summary>
    /// Finds the nested queries, outermost first, that contain the largest table and leave only relatively small tables outside.
    /// </summary>
    public static IEnumerable<NestedQuery> Find(QueryAnalysis query)
    {
        // The outer query runs once, so it may call any function. But it must also survive conversion back to SQL.
        var root = query.Query;
        if (query.HasTargetTypes || query.Obstacle is not null)
            return [];
        if (SafeSyntax.Obstacle(root) is not null || ClearNames.OfTables(query) is not null)
            return [];

        var largest = root.Nodes().Select(PartitionedTable.At).OfType<PartitionedTable>().MaxBy(table => table.Files.Bytes);
        var found = new Stack<NestedQuery>();
        for (JsonNode? node = largest?.Node; node is not null && node != root; node = node.Parent)
        {
            if (node is JsonObject select && select.Type() == "SELECT_NODE")
                found.Push(new NestedQuery(query, select));
        }

        return found.Where(nested => nested.IsDominant(largest!.Files.Bytes));
    }

    /// <summary>Returns the whole query with this nested query replaced.</summary>
    public JsonObject With(JsonObject other)
    {
        var copy = _root.DeepClone().AsObject();
        _node.PlaceIn(copy).ReplaceWith(other.DeepClone());

        // A generated column name is its expression's text, which a round trip through the tree may change.
        var items = copy.Items("select_list").ToList();
        if (items.Count == _columns.Count && !items.Exists(item => item.Class() == "STAR" || item.Text("function_name") == "unnest"))
        {
            foreach (var (item, column) in items.Zip(_columns).Where(pair => pair.First.Class() != "COLUMN_REF"))
                item["alias"] = column.Name;
        }

        return copy;
    }

    private bool IsDominant(long bytes)
    {
        var inside = _node.Nodes().ToHashSet();
        return _root.Nodes().Where(node => !inside.Contains(node)).Select(PartitionedTable.At)
            .All(table => table is null || table.Files.Bytes * 2 < bytes);
    }
}
