using System.Text.Json.Nodes;
using Cluster.Silo.Sql.Splitting;

namespace Cluster.Silo.Sql.Planning;

/// <summary>The SELECTs that the source's rows pass through, innermost first, as long as each row counts once and independently.</summary>
internal sealed class SourceRoute
{
    public SourceRoute(JsonObject root, JsonObject source) => Obstacle = Follow(root, source);

    /// <summary>Each SELECT, and the table of its FROM that has the rows of the one before.</summary>
    public List<(JsonObject Select, JsonObject Table)> Stops { get; } = [];

    /// <summary>Why the route ends early, phrased to follow "the stream"; null if it reaches the outermost query.</summary>
    public string? Obstacle { get; }

    private string? Follow(JsonObject root, JsonObject table)
    {
        while (true)
        {
            for (JsonNode side = table; side.Parent is JsonObject join && join.Type() == "JOIN"; side = join)
            {
                var (left, right) = PartitionedTable.Divisible(join);
                if (!(join["left"] == side ? left : right))
                {
                    return $"is on the {side.GetPropertyName()} of {(join.Text("ref_type") == "ASOF" ? "ASOF" : join.Text("join_type"))} "
                        + "JOIN, where a new row can change earlier results";
                }
            }

            var select = table.OwnSelect()!;
            Stops.Add((select, table));
            if (select == root)
                return null;

            if (select.Parent!.Type() == "SET_OPERATION_NODE")
                return $"is one side of {select.Parent.Text("setop_type")}";

            var holder = select.Parent!.Parent!.AsObject();
            if (holder.Class() is not null)
                return "is read by a subquery outside FROM";

            var uses = holder.Type() == "SUBQUERY" ? [holder] : root.Nodes().Where(use => use.NamedQuery() == holder.Parent).ToList();
            if (uses.Count != 1)
                return $"is read more than once, as {holder.Parent.Text("key")}";

            table = uses[0];
        }
    }
}
