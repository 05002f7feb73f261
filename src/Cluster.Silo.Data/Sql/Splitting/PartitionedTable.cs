using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Splitting;

/// <summary>The table whose rows are split across a query's parts. Each part reads all other tables in full.</summary>
internal sealed class PartitionedTable
{
    private const string FileName = "filename";
    private const string RowNumber = "file_row_number";

    private PartitionedTable(JsonObject table, TableFiles files) => (Node, Files) = (table, files);

    /// <summary>The table in the query's tree.</summary>
    public JsonObject Node { get; }

    public TableFiles Files { get; }

    /// <summary>The table's alias in the query, or DuckDB's default alias if it has none.</summary>
    public string Alias => AliasOf(Node);

    /// <summary>The table's display name.</summary>
    public string Name =>
        Node.Text("table_name")
            ?? (Files.Patterns.Count == 1
                ? Files.Patterns[0]
                : string.Create(CultureInfo.InvariantCulture, $"{Files.Patterns[0]} and {Files.Patterns.Count - 1:N0} more"));

    /// <summary>Returns the table at a query node; null if it is not backed by files.</summary>
    public static PartitionedTable? At(JsonObject table) => FilesOf(table) is { } files ? new PartitionedTable(table, files) : null;

    /// <summary>
    /// Finds the largest table of a query, if it appears where each of its rows counts once: in the outermost FROM, on the side of a join
    /// that keeps its rows, or within a subquery there that only selects and filters.
    /// </summary>
    /// <param name="root">The query. Queries in its WITH that only select and filter may take the place of their names.</param>
    public static PartitionedTable? Find(JsonObject root)
    {
        var candidates = new List<PartitionedTable>();
        var named = root["cte_map"]!.Items("map").ToList();
        Visit(root["from_table"]!.AsObject(), named.Count);
        foreach (var unused in named.Where(query => !root.Nodes().Any(table => IsReferenceTo(table, query))))
            root["cte_map"]!["map"]!.AsArray().Remove(unused);

        var largest = candidates.MaxBy(table => table.Files.Bytes);
        return largest?.Files.Bytes == LargestOf(root) ? largest : null;

        // A query in WITH sees those before it.
        void Visit(JsonObject table, int visible)
        {
            switch (table.Type())
            {
                case "JOIN":
                    var (left, right) = Divisible(table);
                    if (left)
                        Visit(table["left"]!.AsObject(), visible);

                    if (right)
                        Visit(table["right"]!.AsObject(), visible);

                    break;
                case "SUBQUERY" when table["subquery"]!["node"]!.AsObject() is var query && OnlySelects(query):
                    Visit(query["from_table"]!.AsObject(), visible);
                    break;
                case "BASE_TABLE" when named[..visible].FindLastIndex(query => IsReferenceTo(table, query)) is >= 0 and var index:
                    var value = named[index]["value"]!;
                    if (value["query"]!["node"]!.AsObject() is var inner && OnlySelects(inner))
                    {
                        var own = table["column_name_alias"]!.AsArray();
                        var columns = own.Concat(value["aliases"]!.AsArray().Skip(own.Count)).Select(name => name!.DeepClone());
                        var inlined = Tree.Subquery(inner.DeepClone(), AliasOf(table), new JsonArray([.. columns]));
                        table.ReplaceWith(inlined);
                        Visit(inlined["subquery"]!["node"]!["from_table"]!.AsObject(), index);
                    }

                    break;
                default:
                    if (FilesOf(table) is { } files)
                        candidates.Add(new PartitionedTable(table, files));

                    break;
            }
        }
    }

    /// <summary>The length of the largest table that a query reads anywhere.</summary>
    public static long LargestOf(JsonNode query) => query.Nodes().Max(node => FilesOf(node)?.Bytes ?? 0);

    /// <summary>The total length of the tables that a query reads, each as often as the query names it.</summary>
    public static long TotalOf(JsonNode query) => query.Nodes().Sum(node => FilesOf(node)?.Bytes ?? 0);

    /// <summary>Estimates the total size of the columns that a query uses.</summary>
    public static double UsedOf(JsonNode query) => query.Nodes().Select(FilesOf).Sum(files => files?.Bytes * files?.UsedShare ?? 0);

    /// <summary>A step over some of the table's rows.</summary>
    /// <param name="step">A query whose FROM is that of the whole query.</param>
    /// <param name="part">Which rows.</param>
    public JsonObject Over(JsonObject step, InputPart part)
    {
        var copy = step.DeepClone().AsObject();
        ReplaceIn(copy, Rows(part));
        return copy;
    }

    /// <summary>Replaces the table with other rows, in a copy of the query or of a step over its FROM.</summary>
    public void ReplaceIn(JsonObject copy, JsonObject rows) =>
        Node.PlaceIn(copy).ReplaceWith(Tree.Subquery(rows, Alias, Node["column_name_alias"]));

    /// <summary>On which sides of a join each row of a table counts once, whatever the other side has.</summary>
    public static (bool Left, bool Right) Divisible(JsonObject join) => (join.Text("ref_type"), join.Text("join_type")) switch
    {
        ("REGULAR" or "NATURAL" or "CROSS", "INNER") => (true, true),
        ("REGULAR" or "NATURAL" or "CROSS" or "ASOF", "INNER" or "LEFT") => (true, false),
        ("REGULAR" or "NATURAL", "SEMI" or "ANTI") => (true, false),
        ("REGULAR" or "NATURAL", "RIGHT") => (false, true),
        _ => (false, false),
    };

    /// <summary>Whether a query processes each row independently of the others.</summary>
    private static bool OnlySelects(JsonObject query)
    {
        if (query.Type() != "SELECT_NODE" || query.Items("modifiers").Any() || query["cte_map"]!.Items("map").Any())
            return false;
        var isGrouped = query.Items("group_expressions").Any() || query.Text("aggregate_handling") != "STANDARD_HANDLING"
            || query["group_sets"] is not JsonArray { Count: 0 };
        var filtersResults = query["having"] is not null || query["qualify"] is not null;
        return !isGrouped && !filtersResults && !query["select_list"].Nodes().Any(SafeFunctions.IsAggregate);
    }

    private static bool IsReferenceTo(JsonObject table, JsonObject named) =>
        string.Equals(table.Text("table_name"), named.Text("key"), StringComparison.OrdinalIgnoreCase)
            && string.IsNullOrEmpty(table.Text("schema_name"));

    private static TableFiles? FilesOf(JsonObject table) =>
        table[QueryAnalysis.Files] is { } files ? files.Deserialize<TableFiles>() : null;

    /// <summary>The name by which a query knows one of its tables.</summary>
    public static string AliasOf(JsonObject table)
    {
        if (table.Text("alias") is { Length: > 0 } alias)
            return alias;

        var name = table["function"].Text("function_name") ?? table.Text("table_name") ?? "unnamed_subquery";
        return FilesOf(table)?.Patterns is [var pattern] && pattern == name ? Path.GetFileNameWithoutExtension(name) : name;
    }

    /// <summary>A query that gives some of the table's rows.</summary>
    public JsonObject Rows(InputPart part)
    {
        if (part.Slice is not null)
            return QueryTree.SelectAll(Tree.Table(FileSlice.Table));

        if (part is { Files: [], HasRows: false })
        {
            var whole = Node.DeepClone();
            whole["column_name_alias"] = new JsonArray();
            return QueryTree.SelectAll(whole);
        }

        // The same files and options as in the query, so that DuckDB finds the same columns and types; it skips the files that are filtered
        // out.
        var reader = Node["function"] is { } function
            ? function.DeepClone().AsObject()
            : Tree.Call(Files.Reader, Tree.Call("list_value", [.. Files.Patterns.Select(pattern => Tree.Constant(pattern))]));
        var options = part.HasRows ? new[] { FileName, RowNumber } : [FileName];
        foreach (var option in options)
            reader["children"]!.AsArray().Add(Tree.Compare("COMPARE_EQUAL", Tree.Column(option), Tree.Cast(Tree.Constant("t"), "BOOLEAN")));

        var from = new JsonObject
        {
            ["type"] = "TABLE_FUNCTION",
            ["alias"] = "",
            ["sample"] = null,
            ["function"] = reader,
            ["column_name_alias"] = new JsonArray(),
        };
        var rows = QueryTree.Select([QueryTree.Star(options)], from);
        var conditions = new List<JsonNode>();
        if (part.Files.Count > 0)
            conditions.Add(Tree.In(FileName, part.Files, !part.IsRest));

        if (part.FromRow is { } first)
            conditions.Add(Tree.Compare("COMPARE_GREATERTHANOREQUALTO", Tree.Column(RowNumber), Tree.Constant(first)));

        if (part.ToRow is { } end)
            conditions.Add(Tree.Compare("COMPARE_LESSTHAN", Tree.Column(RowNumber), Tree.Constant(end)));

        rows["where_clause"] = Tree.All(conditions);
        return rows;
    }
}
