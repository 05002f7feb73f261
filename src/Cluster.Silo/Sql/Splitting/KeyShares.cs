using System.Text.Json.Nodes;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Splitting;

/// <summary>
/// Shares a query over Parquet files without moving rows: each part reads the whole table, and keeps the rows of some groups or window
/// partitions. Reading the columns once more costs far less than storing and sending them.
/// </summary>
internal static class KeyShares
{
    /// <summary>Each part reads the table, so further parts would add more reading than they save.</summary>
    private const int MostParts = 8;

    /// <summary>Splits a query by its keys; null when silos might not compute the same key for a row.</summary>
    /// <param name="query">The query.</param>
    /// <param name="values">Its steps, of which the first gives values row by row.</param>
    /// <param name="table">What the query calls its largest table.</param>
    /// <param name="sharing">How it is shared.</param>
    public static SplitQuery? Split(QueryAnalysis query, Steps values, string table, Sharing sharing)
    {
        // A sum of floating-point numbers differs from run to run in its last digits. Were it a key, a row could be in two shares or in
        // none.
        var hasSums = values.Part.Where(clause => clause.Key != "where_clause").SelectMany(clause => clause.Value.Nodes())
            .Any(SafeFunctions.IsAggregate);
        if (hasSums || values.Keys.Count == 0 || values.OfLastStep(query, sharing.MaxRows) is not { } rows)
        {
            return null;
        }

        var count = Math.Min(sharing.Silos, MostParts);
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

    /// <summary>
    /// Ranges of the hash cost less than its remainder, and leave the bits alone by which DuckDB's own tables place rows.
    /// </summary>
    private static JsonObject RowsOf(Steps values, int share, int count)
    {
        var width = ulong.MaxValue / (ulong)count;
        var conditions = new List<JsonNode>();
        if (share > 0)
        {
            conditions.Add(Compare("COMPARE_GREATERTHANOREQUALTO", width * (ulong)share));
        }

        if (share < count - 1)
        {
            conditions.Add(Compare("COMPARE_LESSTHAN", width * (ulong)(share + 1)));
        }

        var rows = QueryTree.SelectAll(Tree.Subquery(values.Part.DeepClone(), "cluster part", null));
        rows["where_clause"] = Tree.All(conditions);
        return rows;

        JsonObject Compare(string type, ulong bound) =>
            Tree.Compare(type, Tree.Call("hash", [.. values.Keys.Select(Tree.Column)]), Tree.Constant(bound));
    }
}

/// <summary>
/// A look at the first rows of a table. Where nearly each is a group of its own, aggregating in parts would leave nearly all rows to
/// travel.
/// </summary>
/// <param name="Query">Counts the groups of these rows.</param>
/// <param name="Slice">See <see cref="WorkerRequest.Slice"/>.</param>
/// <param name="Many">From this count on, <paramref name="Instead"/> is the better way.</param>
/// <param name="Instead">The same query, split by <see cref="KeyShares"/>.</param>
internal sealed record GroupSample(string Query, string Slice, long Many, Func<SplitQuery?> Instead)
{
    /// <summary>A sample of a sixth as many rows as there are groups has 92 different groups in 100 rows.</summary>
    private const int GroupsPerRow = 6;

    private const double Different = 0.92;

    /// <summary>Null where a sample would cost much, because the query reads other tables, too.</summary>
    public static GroupSample? Of(QueryAnalysis query, Steps steps, PartitionedTable table, Sharing sharing)
    {
        var (files, rows) = (table.Files.Files, sharing.FewRows / GroupsPerRow);
        if (steps.Keys.Count == 0 || !(files[0].Rows > rows)
            || query.Query.Nodes().Count(node => node.Type() is "BASE_TABLE" or "TABLE_FUNCTION") > 1)
        {
            return null;
        }

        var first = new InputPart(files.Count == 1 ? [] : [files[0].Name]) { ToRow = rows };
        first = table.Files.Groups is { } layouts ? first.SliceOf(layouts) : first;
        var groups = table.Over(steps.Part, first);
        return new GroupSample(
            QueryTree.ToStatement(QueryTree.Select([Tree.Call("count_star")], Tree.Subquery(groups, null, null))),
            first.Slice?.ToText() ?? "",
            (long)(rows * Different),
            () => new AggregateSteps(query, givesValues: true).Split(out _) is { } values
                ? KeyShares.Split(query, values, table.Name, sharing)
                : null);
    }
}
