using System.Text.Json.Nodes;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Splitting;

/// <summary>
/// Two tables that are partitioned by their join key, so that matching rows reach the same silo. Each part reads all other tables in full.
/// </summary>
internal sealed class KeyedJoin
{
    private static readonly HashSet<string> IntegerTypes =
        ["TINYINT", "SMALLINT", "INTEGER", "BIGINT", "HUGEINT", "UTINYINT", "USMALLINT", "UINTEGER", "UBIGINT"];

    private readonly IReadOnlyList<JoinSide> _sides;

    private KeyedJoin(JoinSide first, JoinSide second) => _sides = [first, second];

    /// <summary>The tables' display names.</summary>
    public string Name => string.Join(" and ", _sides.Select(side => side.Table.Name));

    public long Bytes => _sides.Sum(side => side.Table.Files.Bytes);

    /// <summary>
    /// Finds a join of the largest table in which partitioning both sides is worthwhile. If <paramref name="isNeeded"/>, the largest table
    /// cannot be split otherwise, as on the right of a LEFT JOIN, so the other table may be small.
    /// </summary>
    public static KeyedJoin? Find(QueryAnalysis query, Sharing sharing, bool isNeeded)
    {
        var columns = new JoinedColumns(query);
        if (columns.Tables.MaxBy(table => table.Files.Bytes) is not { } largest
            || largest.Files.Bytes < PartitionedTable.LargestOf(query.Query))
        {
            return null;
        }

        // Except for the join between the two tables, every enclosing join must count each of their rows once.
        var above = JoinsAbove(largest.Node).ToList();
        foreach (var table in columns.Tables
            .Where(table => table != largest && (sharing.ExchangesAll || table.Files.IsText == largest.Files.IsText))
            .OrderByDescending(table => table.Files.Bytes))
        {
            var own = JoinsAbove(table.Node).ToList();
            var (common, keeps) = above.Find(upper => own.Exists(other => other.Node == upper.Node));
            if (above.TrueForAll(upper => upper.Node == common || upper.Keeps)
                && own.TrueForAll(other => other.Keeps || above.Exists(upper => upper.Node == other.Node))
                && columns.Keys(common, largest, table).FirstOrDefault(key => CommonType(key.First.Type, key.Second.Type) is not null)
                    is { First: { } first, Second: { } second })
            {
                var type = CommonType(first.Type, second.Type)!;
                var join = new KeyedJoin(
                    columns.Side(largest, first, type, keeps),
                    columns.Side(table, second, type, own.Find(other => other.Node == common).Keeps));

                // Unless partitioning is required, each silo can just read a much smaller table whole.
                var isLarge = RowsOf(table) is { } rows && RowsOf(largest) is { } largestRows
                    ? rows * sharing.Silos >= largestRows
                    : table.Files.Bytes * sharing.Silos >= largest.Files.Bytes;
                if (sharing.ExchangesAll || table.Files.IsText)
                    return isNeeded || isLarge ? join : null;
                return isLarge && join.IsCheap(columns, sharing) ? join : null;
            }
        }

        return null;
    }

    /// <summary>The samples that show whether the conditions on a Parquet table leave too few rows for an exchange.</summary>
    public TableSample[] Samples(QueryAnalysis query, Sharing sharing) => _sides.Any(side => side.Table.Files.IsText)
        ? []
        : [.. _sides.Where(side => side.Conditions.Count > 0).Select(side => TableSample.OfConditions(query, side, sharing))];

    /// <summary>The step that divides both tables.</summary>
    public SplitStep Sides(Sharing sharing, int buckets) => new(
        [.. _sides.SelectMany((side, i) => InputPart.Divide(side.Table.Files, sharing.Silos).Select(part => new QueryPart(
            QueryTree.ToStatement(side.Rows(part, buckets)), [.. side.Columns, WorkerRequest.Bucket], part.Describe(side.Table.Files))
        {
            Slice = part.Slice?.ToText() ?? "",
            Table = StoredTable(i),
        }))],
        buckets,
        GivesResult: false);

    /// <summary>A step over the stored rows of both tables.</summary>
    /// <param name="step">A query whose FROM is that of the whole query.</param>
    public JsonObject Over(JsonObject step)
    {
        var copy = step.DeepClone().AsObject();
        for (var i = 0; i < _sides.Count; i++)
            _sides[i].Table.ReplaceIn(copy, QueryTree.Select(_sides[i].Columns.Select(Tree.Column), Tree.Table(StoredTable(i))));

        var left = Tree.Split(copy["where_clause"])
            .Where(condition => !_sides.Any(side => side.Settled.Any(settled => JsonNode.DeepEquals(settled, condition))));
        copy["where_clause"] = Tree.All([.. left.Select(condition => condition.DeepClone())]);
        return copy;
    }

    private static long? RowsOf(PartitionedTable table) => table.Files.Files.Aggregate((long?)0, (rows, file) => rows + file.Rows);

    /// <summary>Whether exchanging two Parquet tables costs less than reading the smaller one on each silo.</summary>
    private bool IsCheap(JoinedColumns columns, Sharing sharing) =>
        columns.FiltersOnly(_sides) && columns.Tables.Sum(table => table.Files.Bytes) - Bytes < _sides[1].Table.Files.Bytes
        && _sides.Select(side => side.Table.Files)
            .All(files => files.CanPack && files.Bytes >= sharing.PartBytes && InputPart.Divide(files, sharing.Silos).Count > 1);

    private static string StoredTable(int side) => side == 0 ? "cluster side 0" : "cluster side 1";

    /// <summary>The joins that a table takes part in, from the inside out, and whether each row of the table counts once in them.</summary>
    private static IEnumerable<(JsonObject Node, bool Keeps)> JoinsAbove(JsonObject table)
    {
        for (var node = table; node.Parent is JsonObject join && join.Type() == "JOIN"; node = join)
        {
            var (left, right) = PartitionedTable.Divisible(join);
            yield return (join, join["left"] == node ? left : right);
        }
    }

    /// <summary>Returns a type in which equal values of two columns have the same hash, or null if none is guaranteed.</summary>
    private static string? CommonType(string first, string second)
    {
        if (first == second)
            return first;
        return IntegerTypes.Contains(first) && IntegerTypes.Contains(second) ? "HUGEINT" : null;
    }
}

/// <summary>A table that is divided by a key.</summary>
/// <param name="Table">The table.</param>
/// <param name="Columns">Those of its columns that the query needs.</param>
/// <param name="Key">The join key.</param>
/// <param name="Conditions">The query's conditions that use only this table.</param>
internal sealed record JoinSide(PartitionedTable Table, IReadOnlyList<string> Columns, JsonObject Key, IReadOnlyList<JsonObject> Conditions)
{
    /// <summary>The WHERE conditions that are not rechecked after the exchange, so their columns need not be sent.</summary>
    public IReadOnlyList<JsonObject> Settled { get; init; } = [];

    public JsonNode? Filter() => Tree.All([.. Conditions.Select(condition => condition.DeepClone())]);

    /// <summary>A query that gives some of the table's rows, with the bucket of each.</summary>
    public JsonObject Rows(InputPart part, int buckets)
    {
        var rows = QueryTree.Select(
            [.. Columns.Select(Tree.Column), Tree.Bucket([Key.DeepClone()], buckets)], Tree.Subquery(Table.Rows(part), Table.Alias, null));
        rows["where_clause"] = Filter();
        return rows;
    }
}
