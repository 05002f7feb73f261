using System.Text.Json.Nodes;
using Cluster.Formats;
using Cluster.Silo.Sql.Inputs;
using Cluster.Silo.Sql.Splitting;
using Cluster.Silo.Sql.Workers;
using Cluster.Sql;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Planning;

/// <summary>
/// Plans continuous queries. It follows the source outwards to the first SELECT that needs more than one row at a time, and splits that
/// one. Everything inside it runs over the new rows, and everything around it runs over the state.
/// </summary>
internal sealed class StreamPlanner(QueryWorkers workers, Func<QueryBinder> newBinder)
{
    private const string PerWindow = "Put window_start in each GROUP BY and PARTITION BY, and take a window's top rows with QUALIFY. "
        + "Or remove lateness, so that windows stay open.";

    private static readonly string[] Inexact = ["FLOAT", "DOUBLE", "INTERVAL"];

    /// <param name="select">The query, and the folder of its relative paths.</param>
    /// <param name="sourceFunctions">The table functions that are sources.</param>
    /// <param name="describeSource">Returns the columns of the source, given the node of its call.</param>
    /// <param name="cancellationToken">Stops the planning.</param>
    /// <exception cref="TableException">The query is wrong, or no stream can keep its result up to date.</exception>
    public async Task<ContinuousPlan> PlanAsync(
        SqlQuestion select, IReadOnlyCollection<string> sourceFunctions, Func<JsonObject, Task<IReadOnlyList<ResultColumn>>> describeSource,
        CancellationToken cancellationToken)
    {
        var session = new PlanningSession(workers, newBinder, select.Folder, cancellationToken);
        var root = await session.ParseAsync(select.Text).ConfigureAwait(false);
        RemoveUnusedQueries(root);
        var (table, call) = TakeSource(root, sourceFunctions);
        SafeSyntax.CastDoubles(root);
        Repeatable.CheckQuery(root);

        var sourceColumns = await describeSource(call).ConfigureAwait(false);
        var source = session.Declare(ContinuousPlan.SourceTable, sourceColumns);
        var windows = TimeWindows.IsCall(table) ? await TimeWindows.ReadAsync(table, source, session).ConfigureAwait(false) : null;
        List<string> names = [.. sourceColumns.Select(column => column.Name), .. windows is null ? [] : TimeWindows.Columns];
        names.ForEach(Repeatable.CheckName);
        CheckUnique(names, "source", "Declare the source's columns without it.");
        var rows = Tree.Subquery(windows?.Rows ?? QueryTree.SelectAll(source), PartitionedTable.AliasOf(table), table["column_name_alias"]);
        table.ReplaceWith(rows);

        var tables = await new JoinedTables(session).CopyAsync(root).ConfigureAwait(false);
        var plan = await SplitAsync(root, new SourceRoute(root, rows), names, windows, session).ConfigureAwait(false);
        return plan with { Tables = tables, Folder = select.Folder, Warnings = [.. session.Warnings.Distinct()] };
    }

    /// <summary>Follows the tables of some copies.</summary>
    public CurrentTables Follow(IReadOnlyList<JoinedTable> copies, string folder, TypeWatch types) =>
        new(copies, folder, types, workers, newBinder);

    /// <summary>Returns the same steps with new copies of the tables that they join.</summary>
    /// <exception cref="TableException">A table is gone, is too large, or has other columns.</exception>
    public async Task<ContinuousPlan> RefreshAsync(ContinuousPlan plan, CancellationToken cancellationToken)
    {
        var session = new PlanningSession(workers, newBinder, plan.Folder, cancellationToken);
        var tables = await new JoinedTables(session).CopyAgainAsync(plan.Tables, types: null).ConfigureAwait(false);
        return plan with { Tables = tables, Refreshes = plan.Refreshes + 1, Warnings = [.. session.Warnings.Distinct()] };
    }

    /// <summary>Finds the source, and takes its arguments out of the query.</summary>
    private static (JsonObject Table, JsonObject Call) TakeSource(JsonObject root, IReadOnlyCollection<string> functions)
    {
        if (root.Nodes().Any(node => node.Class() == "PARAMETER"))
            throw Refusal.Of("it has a parameter", "Write the value into the query.");

        if (root.Nodes().FirstOrDefault(node => !TimeWindows.IsCall(node) && node["function"]?.Items("children").Any(IsSource) == true)
            is { } unknown)
        {
            throw Refusal.Of($"streams have no window function {unknown["function"].Text("function_name")}", TimeWindows.Usage);
        }

        if (root.Nodes().Any(node => node["function"].Text("function_name") is "session" or "watermark"))
            throw Refusal.Of("sessions and watermarks need the rows", TimeWindows.Usage);

        // A source in the arguments of a window function is not a second one.
        var sources = root.Nodes()
            .Where(node => (IsSource(node["function"]) || TimeWindows.IsCall(node)) && !node.Above().Any(TimeWindows.IsCall)).ToList();
        if (sources is not [var table])
        {
            throw sources.Count == 0
                ? Refusal.Of("it has no source", $"Call one of these in FROM: {string.Join(", ", functions)}.")
                : Refusal.Of("it has more than one source", "Create a stream for each, and join their views in an ordinary query.");
        }

        var call = TimeWindows.IsCall(table) ? table["function"]!.Items("children").FirstOrDefault() : table["function"]!.AsObject();
        if (call is null || !IsSource(call))
        {
            throw Refusal.Of(
                "the first argument of tumble or hop must be the call of a source", $"{TimeWindows.Usage} Put WHERE after that call.");
        }

        var taken = call.DeepClone().AsObject();
        call["children"] = new JsonArray();
        if (TimeWindows.IsCall(table))
            call.ReplaceWith(Tree.Constant(0));

        return (table, taken);

        bool IsSource(JsonNode? function) => functions.Contains(function.Text("function_name"), StringComparer.OrdinalIgnoreCase);
    }

    private static async Task<ContinuousPlan> SplitAsync(
        JsonObject root, SourceRoute route, List<string> names, TimeWindows? windows, PlanningSession session)
    {
        var typed = await session.CheckAsync(root).ConfigureAwait(false);
        var whole = new QueryAnalysis(root, [.. typed.Select(column => column with { SourceType = null })], names);
        var columns = whole.Columns;
        CheckUnique(columns.Select(column => column.Name), "result", "Rename one with AS.");
        if (ClearNames.OfTables(whole with { Inputs = [.. ClearNames.Defined(whole)] }) is { } unclear)
            throw Refusal.Of($"it {unclear}", "Give each table its own alias.");

        var levels = await ReadLevelsAsync(route, names, session).ConfigureAwait(false);
        var stateful = levels.Find(level => level.NeedsState);
        if (stateful is null && route.Obstacle is not null)
            throw Refusal.Of($"the stream {route.Obstacle}", "Aggregate the stream in WITH first. Any query may read that result.");

        Repeatable.CheckSubqueries(stateful?.Query.Query ?? root);
        Repeatable.CheckOuterAggregates(stateful is null || windows?.Closing is not null ? root : stateful.Query.Query);
        var used = levels[0].CountPassing() is { } count && !count.Nodes().Any(node => node.IsUnnest())
            ? await session.TextAsync(count).ConfigureAwait(false)
            : null;
        if (stateful is null)
        {
            var text = windows?.Closing is null
                ? await session.TextAsync(root).ConfigureAwait(false)
                : throw Refusal.Of("it has lateness, but computes nothing for a window", "Group by window_start, or remove lateness.");
            return new ContinuousPlan { Columns = typed, PartialColumns = columns, Partial = text, Used = used };
        }

        var key = route.Obstacle is null ? levels.Aggregate(default(IReadOnlyList<int>), (below, level) => level.Key(below)) : null;
        var bounds = windows?.Closing is null ? null : FollowWindows(route, levels, stateful, names.Count, windows.Size);
        StateSteps.BreakTies(stateful.Query.Query, stateful.Query.Columns.Count);
        StateSteps.BreakTies(root, columns.Count);
        var steps = StateSteps.Of(stateful, bounds);
        await DistinctSketch.ExpandAsync([steps.Partial, steps.Combine, steps.Merge], session.ParseAsync).ConfigureAwait(false);
        var final = stateful.Select == root ? steps.Merge : new NestedQuery(whole, stateful.Select).With(steps.Merge);
        RemoveUnusedQueries(final);
        var partialColumns = await BindAsync(steps.Partial, null, session).ConfigureAwait(false);
        session.Declare(ContinuousPlan.PartsTable, partialColumns);
        await BindAsync(steps.Combine, partialColumns, session).ConfigureAwait(false);
        await BindAsync(steps.Merge, stateful.Query.Columns, session).ConfigureAwait(false);
        await BindAsync(final, columns, session).ConfigureAwait(false);
        var plan = new ContinuousPlan
        {
            Columns = typed,
            PartialColumns = partialColumns,
            Partial = await session.TextAsync(steps.Partial).ConfigureAwait(false),
            Combine = await session.TextAsync(steps.Combine).ConfigureAwait(false),
            Final = await session.TextAsync(final).ConfigureAwait(false),
            Key = key?.Order().Select(place => columns[place].Name).ToList(),
            StateKeys = route.Obstacle is null && bounds is null && IsExactByKey(levels, final, partialColumns) ? steps.Keys : [],
            Used = used,
            Windows = windows?.Closing,
        };
        var spread = await SpreadSteps.PlanAsync(
            whole, levels[levels.IndexOf(stateful)..], steps, final, [.. partialColumns.Select(column => column.Name)], session)
            .ConfigureAwait(false);

        // A window closes once, so one silo can afford to finish it from all its partial rows.
        return plan with { Spread = spread ?? (bounds is null ? new([]) : new(steps.Keys, plan.Combine, plan.Final)) };
    }

    /// <summary>Whether the last step looks at one key at a time, and has no ties and no rounding.</summary>
    private static bool IsExactByKey(List<QueryLevel> levels, JsonObject final, IReadOnlyList<ResultColumn> partial) =>
        levels.Count(level => level.Aggregates) + levels.Count(level => level.WindowCalls.Count > 0) == 1
        && !final.Nodes().Any(node => node.Type() is "LIMIT_MODIFIER" or "DISTINCT_MODIFIER" or "JOIN" || node.Class() == "SUBQUERY"
            || SafeFunctions.Picking.Contains(node.Text("function_name") ?? ""))
        && !partial.Any(column => Inexact.Any(type => column.Type.Contains(type, StringComparison.Ordinal)));

    private static async Task<List<QueryLevel>> ReadLevelsAsync(SourceRoute route, IEnumerable<string> names, PlanningSession session)
    {
        var levels = new List<QueryLevel>();
        foreach (var (select, table) in route.Stops)
        {
            // A subquery in an expression may use outer columns, once the rows that it reads are aggregated.
            if (levels.Exists(level => level.NeedsState) && select.Above().Any(node => node.Class() == "SUBQUERY"))
                break;

            var next = await QueryLevel.ReadAsync(select, table, names, session).ConfigureAwait(false);
            levels.LastOrDefault()?.Outer = next;
            levels.Add(next);
            names = next.Query.Columns.Select(column => column.Name);
        }

        return levels;
    }

    /// <summary>Checks that each result row depends on one window only. Returns the bounds for <see cref="StateSteps.Of"/>.</summary>
    private static Dictionary<int, long> FollowWindows(
        SourceRoute route, List<QueryLevel> levels, QueryLevel stateful, int columns, long size)
    {
        if (route.Obstacle is not null)
            throw Refusal.Of($"each window is emitted once, but the stream {route.Obstacle}", PerWindow);

        var bounds = new Dictionary<int, long> { [columns - 2] = size, [columns - 1] = 0 };
        var atState = bounds;
        foreach (var level in levels)
        {
            if (level.Select["group_sets"] is JsonArray { Count: > 1 })
            {
                throw Refusal.Of(
                    "windows with lateness do not support ROLLUP, CUBE or GROUPING SETS",
                    "Group by all of the columns and compute the subtotals when you query the view, or remove lateness.");
            }

            if (level.MixesWindows(bounds.Keys) is { } mixing)
                throw Refusal.Of($"each window is emitted once, but the query {mixing} across windows", PerWindow);

            atState = level == stateful ? bounds : atState;
            bounds = bounds.Where(bound => level.OutputOf(bound.Key) is not null)
                .ToDictionary(bound => level.OutputOf(bound.Key)!.Value, bound => bound.Value);
        }

        return atState;
    }

    /// <summary>Binds a step now, so that it cannot fail to bind while the stream runs.</summary>
    private static async Task<IReadOnlyList<ResultColumn>> BindAsync(
        JsonObject step, IReadOnlyList<ResultColumn>? expected, PlanningSession session)
    {
        IReadOnlyList<ResultColumn> found;
        try
        {
            found = await session.DescribeAsync(step).ConfigureAwait(false);
        }
        catch (TableException e)
        {
            var remedy = e.Message.Contains("'sum(", StringComparison.Ordinal) ? "Average only numbers, such as epoch(time)."
                : e.Message.Contains("syntax error", StringComparison.Ordinal) ? "Write a row such as (a, b) with names: {a: a, b: b}."
                : StateSteps.Remedy;
            throw Refusal.Of($"one of its steps fails ({e.Message.Split('\n')[0]})", remedy);
        }

        return expected is null || found.SequenceEqual(expected) ? found : throw Refusal.Of(
            $"in steps it would give {string.Join(", ", found.Except(expected))} instead of {string.Join(", ", expected.Except(found))}",
            "Name that column with AS, and cast it.");
    }

    internal static void CheckUnique(IEnumerable<string> names, string owner, string remedy)
    {
        if (ClearNames.Repeated(names) is { } twice)
            throw Refusal.Of($"its {owner} would have two columns called {twice}", remedy);
    }

    internal static void RemoveUnusedQueries(JsonObject root)
    {
        while (root.Nodes().SelectMany(node => node["cte_map"]?.Items("map") ?? [])
            .Except(root.Nodes().Select(node => node.NamedQuery())).FirstOrDefault() is { } unused)
        {
            unused.Parent!.AsArray().Remove(unused);
        }
    }
}
