using System.Text.Json.Nodes;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Splitting;

/// <summary>A sample of a Parquet table, used to choose between two equivalent plans.</summary>
/// <param name="Analysis">See <see cref="QueryAnalysis.Id"/>.</param>
/// <param name="Query">Gives true if <see cref="SplitQuery.Instead"/> is the better way.</param>
/// <param name="Slice">See <see cref="WorkerRequest.Slice"/>.</param>
internal sealed record TableSample(Guid Analysis, string Query, string Slice)
{
    /// <summary>A sample has a sixth of <see cref="Sharing.FewRows"/>: about 17,000 rows.</summary>
    private const int GroupsPerRow = 6;

    /// <summary>Aggregating or filtering changes the best plan if it reduces the rows by more than this factor.</summary>
    private const int Reduction = 4;

    /// <summary>
    /// Builds a sample that checks whether there are so many groups that partial aggregation would still shuffle most rows. Returns none if
    /// sampling would be expensive because the query also reads other tables.
    /// </summary>
    public static TableSample[] OfGroups(QueryAnalysis query, Steps steps, PartitionedTable table, int parts, Sharing sharing)
    {
        var (file, rows) = (table.Files.Files[0], sharing.FewRows / GroupsPerRow);
        if (steps.Keys.Count == 0 || !(file.Rows > rows)
            || query.Query.Nodes().Count(node => node.Type() is "BASE_TABLE" or "TABLE_FUNCTION") > 1)
        {
            return [];
        }

        // Compute the expected number of distinct groups in the sample, assuming equally frequent groups.
        var rowsPerPart = (double)file.Rows * table.Files.Bytes / file.Bytes / parts;
        var many = Math.Max(sharing.FewRows, table.Files.CanPack ? rowsPerPart / Reduction : 0);
        var expected = Tree.Constant((long)(many * (1 - Math.Exp(-rows / many))));
        var part = PartOf(table.Files, file, null, rows);
        var areMany = Tree.Compare("COMPARE_GREATERTHANOREQUALTO", Tree.Call("count_star"), expected);
        return [Create(query, areMany, Tree.Subquery(table.Over(steps.Part, part), null, null), part)];
    }

    /// <summary>
    /// Builds a sample that checks whether a joined table's conditions leave so few rows that exchanging the other table is wasteful. It
    /// reads the middle of the table, since a range of sorted rows often includes the start or the end.
    /// </summary>
    public static TableSample OfConditions(QueryAnalysis query, JoinSide side, Sharing sharing)
    {
        var file = side.Table.Files.Files[side.Table.Files.Files.Count / 2];
        var part = PartOf(side.Table.Files, file, file.Rows / 2, null);
        var rows = side.Table.Rows(part);
        rows["modifiers"] = new JsonArray(Limits.OfPart(null, (int)(sharing.FewRows / GroupsPerRow)));
        var kept = Tree.Call("count_star");
        kept["filter"] = side.Filter();
        var areFew = Tree.Compare("COMPARE_LESSTHAN", Tree.Call("*", kept, Tree.Constant(Reduction)), Tree.Call("count_star"));
        return Create(query, areFew, Tree.Subquery(rows, side.Table.Alias, null), part);
    }

    private static InputPart PartOf(TableFiles table, InputFile file, long? from, long? to)
    {
        var part = new InputPart(table.Files.Count == 1 ? [] : [file.Name]) { FromRow = from, ToRow = to };
        return table.Groups is [_, ..] layouts ? part.SliceOf(layouts) : part;
    }

    private static TableSample Create(QueryAnalysis query, JsonObject verdict, JsonObject from, InputPart part) =>
        new(query.Id, QueryTree.ToStatement(QueryTree.Select([verdict], from)), part.Slice?.ToText() ?? "");
}
