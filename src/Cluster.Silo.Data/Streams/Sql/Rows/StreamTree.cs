using System.Text.Json.Nodes;
using Cluster.Silo.Sql.Planning;
using Cluster.Silo.Sql.Splitting;
using Cluster.Silo.Streams.Sql.Statements;
using Cluster.Sql.Protocol;
using Cluster.Streams;

namespace Cluster.Silo.Streams.Sql.Rows;

/// <summary>
/// A stream's query as a tree that DuckDB can describe. It has no WITH, sources and other tables are declared ones, and a subquery with the
/// same columns replaces each call of a window function.
/// </summary>
internal sealed class StreamTree(PlanningSession session, IReadOnlyList<FollowedSource> sources)
{
    private const int MaxNamedUses = 64;
    private static readonly string[] WindowFunctions = ["tumble", "hop", "session", "watermark"];

    public JsonObject Root { get; private set; } = null!;

    public IReadOnlyList<JoinedTable> Copies { get; private set; } = [];

    /// <summary>The joined tables that became sources, each with the query over the copies that gives its rows.</summary>
    public Dictionary<FollowedSource, string> Followed { get; } = [];

    /// <summary>The original table function for each SELECT that replaced one.</summary>
    public Dictionary<JsonObject, JsonObject> WindowCalls { get; } = [];

    public static bool IsSource(JsonNode? call) =>
        FollowCall.Functions.Contains(call.Text("function_name"), StringComparer.OrdinalIgnoreCase);

    public FollowedSource? SourceOf(JsonObject table) => sources.FirstOrDefault(source => source.Name == table.Text("table_name"));

    public bool HasSource(JsonNode node) => node.Nodes().Any(table => SourceOf(table) is not null);

    public bool HasCopy(JsonNode node) => node.Nodes().Any(table => Copies.Any(copy => copy.Name == table.Text("table_name")));

    /// <summary>Makes a source of a query over the copies. Returns null if it reads none, or if JSON may change a named column.</summary>
    public async Task<Scan?> TryFollowAsync(ConstantRows rows)
    {
        var copies = Copies.Where(copy => rows.Query.Contains(copy.Name, StringComparison.Ordinal)).ToList();
        if (copies.Count == 0)
            return null;

        var described = await session.DescribeAsync(rows.Query);
        if (described.Any(column => !ResultLines.Preserves(StepWriter.TypeOf(column)) && IsNamed(column.Name)))
            return null;

        SqlField[] columns = [.. described.Zip(rows.Names, (column, name) => new SqlField(name.Trim('"'), StepWriter.TypeOf(column)))];
        var name = FormattableString.Invariant($"join {Followed.Count + 1} with {KeyedCopies.NamesOf(copies)}");
        var source = new FollowedSource(sources.Count + Followed.Count, new SqlSource(SqlSourceKind.View, name) { Columns = columns });
        Followed[source] = $"FROM ({rows.Query}) t({string.Join(", ", rows.Names)})";
        return new(source, rows.Names.Zip(columns).ToDictionary(pair => pair.First, pair => pair.Second.Name));
    }

    public async Task ParseAsync(string query)
    {
        Root = await session.ParseAsync(query);
        SafeSyntax.CastDoubles(Root);
        if (Root.Nodes().Any(node => node.Type() == "RECURSIVE_CTE_NODE"))
            throw Refusal.Of("it has WITH RECURSIVE", "Follow the rows in a stream, and recurse when you query its view.");

        for (var uses = 0; ReplaceNext(); uses++)
        {
            if (uses == MaxNamedUses)
                throw Refusal.Of($"it uses WITH queries and windows more than {MaxNamedUses} times", "Divide it into several streams.");
        }

        Root.Nodes().Select(node => node["cte_map"]?["map"]).OfType<JsonArray>().ToList().ForEach(queries => queries.Clear());
        Check();
        foreach (var table in Root.Nodes().Where(node => IsSource(node["function"])).ToList())
        {
            var source = sources[(int)table["function"]!["children"]![0]!.IntegerValue()!];
            Array.ForEach(source.Source.Columns, column => Repeatable.CheckName(column.Name));
            var declared = session.Declare(source.Name, source.Columns);
            (declared["alias"], declared["column_name_alias"]) = (PartitionedTable.AliasOf(table), table["column_name_alias"]!.DeepClone());
            table.ReplaceWith(declared);
        }

        if (!HasSource(Root) || !WindowCalls.Keys.All(HasSource))
            throw Refusal.Of("it or one of its windows has no source", $"Call one of these: {string.Join(", ", FollowCall.Functions)}.");

        Copies = await new JoinedTables(session).CopyAsync(Root);
    }

    private static bool IsWindow(JsonNode? call) => WindowFunctions.Contains(call.Text("function_name"));

    /// <summary>Hides the clocks in conditions on sources from the check. Each becomes a <see cref="TimeFilter"/> or is refused.</summary>
    private static void HideTimeFilters(JsonNode query)
    {
        var clocks = query.Nodes().Where(select => select["from_table"].Nodes().Any(table => IsSource(table["function"])))
            .SelectMany(select => select["where_clause"].NodesOutsideSubqueries().Concat(select["having"].NodesOutsideSubqueries()))
            .Where(node => Repeatable.ClockOf(node) is not null);
        foreach (var clock in clocks.ToList())
            clock.ReplaceWith(Tree.Call("row", [.. clock.Items("children").Select(argument => argument.DeepClone())]));
    }

    /// <summary>The table that the first argument of a window function names.</summary>
    private static JsonObject TableOf(JsonObject? argument)
    {
        var table = IsSource(argument) || IsWindow(argument)
            ? new JsonObject { ["type"] = "TABLE_FUNCTION", ["function"] = argument!.DeepClone() }
            : argument?.Class() == "SUBQUERY" ? Tree.Subquery(argument["subquery"]!["node"]!.DeepClone(), null, null)
            : Tree.Table(argument?.PlainColumn() ?? throw Refusal.Of(
                "the first argument of a window must be a source, a subquery or a WITH query", EventTimeBinder.Usage));
        (table["alias"], table["column_name_alias"]) = ("", new JsonArray());
        return table;
    }

    private bool IsNamed(string column) => Root.Nodes().Select(node => node["column_names"] ?? node["using_columns"]).OfType<JsonArray>()
        .SelectMany(names => names).Any(name => SqlText.IsSameName((string)name!, column));

    /// <summary>Replaces the outermost window function or use of a WITH query. Returns false if none is left.</summary>
    private bool ReplaceNext()
    {
        // The names in a WITH query are resolved where it is defined, before it is copied.
        var table = Root.Nodes().FirstOrDefault(node => node.NamedQuery() is not null || IsWindow(node["function"]));
        if (table is null)
            return false;

        var (alias, names) = (PartitionedTable.AliasOf(table), table["column_name_alias"]);
        if (table.NamedQuery()?["value"] is { } named)
        {
            var query = named["query"]!["node"]!;
            var copy = query.DeepClone();
            foreach (var (original, copied) in query.Nodes().Zip(copy.Nodes()).Where(pair => WindowCalls.ContainsKey(pair.First)))
                WindowCalls[copied] = WindowCalls[original];

            // A table in the copy must not be taken for a WITH query of the place where it is used.
            foreach (var outside in copy.Nodes().Where(node => node.Type() == "BASE_TABLE" && node.Text("schema_name") is null or ""))
            {
                if (table.VisibleQueries().Exists(other => SqlText.IsSameName(other.Text("key"), outside.Text("table_name")!)))
                    throw Refusal.Of($"{outside.Text("table_name")} is both a table and a WITH query", "Rename the WITH query.");
            }

            table.ReplaceWith(Tree.Subquery(QueryTree.SelectAll(Tree.Subquery(copy, alias, named["aliases"])), alias, names));
            return true;
        }

        var bounds = table["function"].Text("function_name") == "watermark" ? [] : TimeWindows.Columns;
        var select = QueryTree.Select(
            [QueryTree.Star(), .. bounds.Select(name => Tree.Cast(Tree.Null(), "TIMESTAMP").Named(name))],
            TableOf(table["function"]!.Items("children").FirstOrDefault()));
        table.ReplaceWith(Tree.Subquery(select, alias, names));
        WindowCalls[select] = table;
        return true;
    }

    private void Check()
    {
        WindowCalls.Keys.Except(Root.Nodes()).ToList().ForEach(unused => WindowCalls.Remove(unused));
        if (Root.Nodes().FirstOrDefault(node => node["function"]?.Items("children").Any(IsSource) == true) is { } unknown)
            throw Refusal.Of($"streams have no window function {unknown["function"].Text("function_name")}", EventTimeBinder.Usage);

        // The check knows neither DISTINCT ON nor windows, so it gets their expressions in a select list.
        var copy = Root.DeepClone();
        HideTimeFilters(copy);
        var targets = copy.Nodes().Select(node => node["distinct_on_targets"]).OfType<JsonArray>().ToList();
        var expressions = targets.SelectMany(list => list)
            .Concat(WindowCalls.Values.SelectMany(QueryTree.Options).Select(one => one.Value));
        var all = QueryTree.Select(expressions.Select(expression => expression!.Named("")), Tree.Subquery(copy, null, null));
        targets.ForEach(list => list.Clear());
        Repeatable.CheckQuery(all);
    }
}
