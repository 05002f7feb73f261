using System.Text.Json.Nodes;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Splitting;

/// <summary>
/// Shares a query over Parquet files without moving rows: each part reads the whole table, and keeps the rows of some groups or window
/// partitions. On a few silos, reading the columns once more costs less than storing and sending them.
/// </summary>
internal static class KeyShares
{
    /// <summary>On more silos, packing and sending a part's own rows costs less than reading those of all other parts.</summary>
    public const int FewSilos = 4;

    /// <summary>Each part reads the table, so further parts would add more reading than they save.</summary>
    private const int MaxParts = 8;

    /// <summary>Splits a query by its keys; null when silos might not compute the same key for a row.</summary>
    /// <param name="query">The query.</param>
    /// <param name="values">Its steps, of which the first gives values row by row.</param>
    /// <param name="table">The name of the query's largest table.</param>
    /// <param name="sharing">How it is shared.</param>
    public static SplitQuery? Split(QueryAnalysis query, Steps values, string table, Sharing sharing)
    {
        // A floating-point sum varies between runs in its last digits. As a key, it could put a row in two shares or in none.
        var hasSums = values.Part.Where(clause => clause.Key != "where_clause").SelectMany(clause => clause.Value.Nodes())
            .Any(SafeFunctions.IsAggregate);
        if (hasSums || values.Keys.Count == 0 || values.OfLastStep(query, sharing.MaxRows) is not { } rows)
            return null;

        var count = Math.Min(sharing.Silos, MaxParts);
        var parts = Enumerable.Range(0, count).Select(share =>
        {
            var part = rows.Part.DeepClone().AsObject();
            part["from_table"] = Tree.Subquery(RowsOf(values, share, count), WorkerRequest.StoredTable, null);
            return new QueryPart(QueryTree.ToStatement(part), rows.Columns, $"{table}, {SplitQuery.Share(share, count, "of the keys")}");
        });
        return new SplitQuery(
            $"{table} was divided by key",
            [new SplitStep([.. parts], Buckets: 1, GivesResult: sharing.Within is null)],
            sharing.Statement(rows.Merge),
            [.. query.Columns.Select(column => column.ToString())],
            sharing.Describe("each part reads the table and keeps the rows of its keys"));
    }

    /// <summary>Hash ranges are cheaper than a modulo, and do not constrain the bits by which DuckDB's hash tables place rows.</summary>
    private static JsonObject RowsOf(Steps values, int share, int count)
    {
        var width = ulong.MaxValue / (ulong)count;
        var conditions = new List<JsonNode>();
        if (share > 0)
            conditions.Add(Compare("COMPARE_GREATERTHANOREQUALTO", width * (ulong)share));

        if (share < count - 1)
            conditions.Add(Compare("COMPARE_LESSTHAN", width * (ulong)(share + 1)));

        var rows = QueryTree.SelectAll(Tree.Subquery(values.Part.DeepClone(), "cluster part", null));
        rows["where_clause"] = Tree.All(conditions);
        return rows;

        JsonObject Compare(string type, ulong bound) =>
            Tree.Compare(type, Tree.Call("hash", [.. values.Keys.Select(Tree.Column)]), Tree.Constant(bound));
    }
}
