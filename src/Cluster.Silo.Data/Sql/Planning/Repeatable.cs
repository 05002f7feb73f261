using System.Text.Json.Nodes;
using Cluster.Formats;
using Cluster.Silo.Sql.Splitting;

namespace Cluster.Silo.Sql.Planning;

/// <summary>Refuses queries whose result could depend on when a step runs, or on the order in which rows arrive.</summary>
internal static class Repeatable
{
    private static readonly HashSet<string> Clocks = new(StringComparer.OrdinalIgnoreCase)
    {
        "now", "today", "current_date", "current_time", "current_timestamp", "localtime", "localtimestamp", "get_current_time",
        "get_current_timestamp", "transaction_timestamp", "current_localtime", "current_localtimestamp", "ago",
    };

    /// <summary>The name of the function by which a node reads the clock, or null.</summary>
    public static string? ClockOf(JsonNode node)
    {
        var name = node.Text("function_name");
        if (name is null && node.PlainColumn() is { } plain && SameEverywhere.IsPlainFunction(plain))
            name = plain;
        return name is not null && Clocks.TryGetValue(name, out var clock) ? clock : null;
    }

    public static TableException Changing(string clock) => Refusal.Of(
        $"{clock} changes while the stream runs",
        "Use it only in WHERE or HAVING, in a comparison such as ts > now() - INTERVAL 1 HOUR, with AND before other conditions. "
            + "Or use it when you query the view.");

    /// <summary>Checks the query as it was written, apart from the arguments of its source.</summary>
    public static void CheckQuery(JsonObject root)
    {
        var copy = root.DeepClone().AsObject();
        foreach (var table in copy.Nodes().Where(node => node.Type() == "BASE_TABLE").ToList())
        {
            // The binder resolves these when the table is copied.
            (table["at_clause"], table["schema_name"], table["catalog_name"]) = (null, "", "");
        }

        if (SafeSyntax.Obstacle(copy) is { } obstacle)
        {
            throw Refusal.Of($"it {obstacle}", obstacle.Contains("DISTINCT ON", StringComparison.Ordinal)
                ? "Use QUALIFY row_number() OVER (PARTITION BY ... ORDER BY ...) = 1."
                : obstacle.StartsWith("nests joins", StringComparison.Ordinal) ? "Write CROSS JOIN as JOIN ... ON true, or use a subquery."
                : "Write it another way, or leave that to a query over the stream's view.");
        }

        foreach (var node in copy.Nodes())
            CheckNode(node);
    }

    /// <summary>Checks the subqueries that run again for each piece of the input, and must give each piece the same rows.</summary>
    public static void CheckSubqueries(JsonObject select)
    {
        foreach (var node in select.Nodes())
        {
            var isInner = node.Above().FirstOrDefault(above => above.IsQuery()) != select;
            if (isInner && (node.Type() == "LIMIT_MODIFIER" || node.Class() == "WINDOW"
                || (SafeFunctions.IsAggregate(node) && !SafeFunctions.IsSameInAnyOrder(node.Text("function_name")!))))
            {
                throw Refusal.Of(
                    $"a subquery has {node.Text("function_name") ?? "LIMIT"}, and might choose other rows in each epoch",
                    "Let the subquery read only a table that the query names nowhere else, or store its rows as a table.");
            }
        }
    }

    /// <summary>Refuses <c>SELECT (SELECT sum(t.n)) FROM t</c>, which looks as if it gave a row for each row.</summary>
    public static void CheckOuterAggregates(JsonObject query)
    {
        if (query.Nodes().FirstOrDefault(node => SafeFunctions.IsAggregate(node) && SameEverywhere.MayAggregateOuterRows(node)) is { } call)
        {
            throw Refusal.Of(
                $"it calls {call.Text("function_name")} in a subquery, perhaps over the rows of the query around it",
                "Move the subquery to FROM and join it.");
        }
    }

    public static void CheckName(string? name)
    {
        if (name?.StartsWith("cluster ", StringComparison.OrdinalIgnoreCase) == true)
            throw Refusal.Of($"names such as \"{name}\" are reserved", "Choose a name that does not begin with \"cluster \".");
    }

    private static void CheckNode(JsonObject node)
    {
        CheckName(node.Text("alias"));
        CheckName(node.Text("table_name") ?? node.Text("key"));
        if (ClockOf(node) is { } clock)
            throw Changing(clock);

        var name = node.Text("function_name");
        if (name is null || node.Parent!.Type() == "TABLE_FUNCTION")
            return;

        if (name is "tumble" or "hop" or "tumble_start" or "tumble_end" or "hop_start" or "hop_end")
            throw Refusal.Of($"it calls {name} outside FROM", $"{TimeWindows.Usage} Then group by window_start.");

        var isWindow = node.Class() == "WINDOW";
        var isRanking = isWindow && node.Type() != "WINDOW_AGGREGATE";
        if (isRanking || SafeFunctions.Ordered.Contains(name))
        {
            // DuckDB parses list(x ORDER BY x) as list_sort(list(x)).
            var isSorted = !isWindow && name is "list" or "array_agg" && node.Parent!.Parent.Text("function_name") == "list_sort";
            if (!isSorted && !(isWindow ? node : node["order_bys"]!).Items("orders").Any())
            {
                throw Refusal.Of(
                    $"{name} depends on the order in which rows arrive",
                    isWindow ? "Add ORDER BY to its OVER." : "Use min, max, arg_min(value, time) or arg_max(value, time).");
            }
        }
        else if (!SafeFunctions.Scalars.Contains(name) && !SafeFunctions.IsAggregate(name))
        {
            throw Refusal.Of($"{name} is not among the functions that are known to give the same in every epoch", name switch
            {
                "random" or "uuid" or "uuidv4" or "uuidv7" or "gen_random_uuid" => "Use hash or md5 of the row's columns.",
                _ => "Check its spelling, or call it in a query over the stream's view.",
            });
        }
    }
}
