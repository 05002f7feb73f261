using System.Text.Json.Nodes;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Splitting;

/// <summary>
/// A query within another one that reads most of what that reads, such as a subquery that aggregates. Silos can share it alone, and one
/// runs the rest over what it gives.
/// </summary>
internal sealed class NestedQuery
{
    private readonly JsonObject _root;
    private readonly IReadOnlyList<ResultColumn> _columns;
    private readonly JsonObject _node;

    public NestedQuery(QueryAnalysis query, JsonObject node) => (_root, _columns, _node) = (query.Query, query.Columns, node);

    /// <summary>
    /// The query by itself, with those of WITH that it uses. It cannot be understood alone if it depends on the rows of the other.
    /// </summary>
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
    /// Queries within this one, from the outside in, that have its largest table, while all that is outside of them is small beside it.
    /// </summary>
    public static IEnumerable<NestedQuery> Find(QueryAnalysis query)
    {
        // The rest runs once, so it may call any function. But it, too, is made into text again.
        var root = query.Query;
        if (query.HasTargetTypes || (query.Obstacle ?? SafeSyntax.Obstacle(root) ?? ClearNames.OfTables(query)) is not null)
        {
            return [];
        }

        var largest = root.Nodes().Select(PartitionedTable.At).OfType<PartitionedTable>().MaxBy(table => table.Files.Bytes);
        var found = new Stack<NestedQuery>();
        for (JsonNode? node = largest?.Node; node is not null && node != root; node = node.Parent)
        {
            if (node is JsonObject select && select.Type() == "SELECT_NODE")
            {
                found.Push(new NestedQuery(query, select));
            }
        }

        return found.Where(nested => nested.IsMost(largest!.Files.Bytes));
    }

    /// <summary>The whole query with another one in the place of this.</summary>
    public JsonObject With(JsonObject other)
    {
        var copy = _root.DeepClone().AsObject();
        _node.PlaceIn(copy).ReplaceWith(other.DeepClone());

        // An automatic name is the text of its expression, which may change on the way through the tree.
        var items = copy.Items("select_list").ToList();
        if (items.Count == _columns.Count && !items.Exists(item => item.Class() == "STAR" || item.Text("function_name") == "unnest"))
        {
            foreach (var (item, column) in items.Zip(_columns).Where(pair => pair.First.Class() != "COLUMN_REF"))
            {
                item["alias"] = column.Name;
            }
        }

        return copy;
    }

    private bool IsMost(long bytes)
    {
        var inside = _node.Nodes().ToHashSet();
        return _root.Nodes().Where(node => !inside.Contains(node)).Select(PartitionedTable.At)
            .All(table => table is null || table.Files.Bytes * 2 < bytes);
    }
}
