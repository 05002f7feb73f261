using System.Text.Json;
using System.Text.Json.Nodes;
using Cluster.Data.Pipelines;
using Cluster.Formats;
using Cluster.Silo.Sql.Planning;
using Cluster.Silo.Sql.Splitting;
using Cluster.Sql.Protocol;
using Cluster.Streams;
using Cluster.Streams.Pipelines;

namespace Cluster.Silo.Streams.Sql.Rows;

/// <summary>A planned query that keeps rows by key.</summary>
/// <param name="Plan">The steps.</param>
/// <param name="Inputs">The node of each <see cref="RowPlan.Sources"/>.</param>
/// <param name="Columns">The result's columns.</param>
/// <param name="Copies">The tables that the steps read.</param>
/// <param name="KeepsEvents">Whether the state grows with each event.</param>
internal sealed record RowQuery(
    RowPlan Plan, Node[] Inputs, IReadOnlyList<ResultColumn> Columns, IReadOnlyList<JoinedTable> Copies, bool KeepsEvents)
{
    /// <summary>The copies that the stream can neither follow nor wait for. A change of their rows blocks it.</summary>
    public IReadOnlyList<JoinedTable> Fixed { get; init; } = [];
}

/// <summary>Plans the queries whose partial results cannot be merged.</summary>
internal static class RowPlanner
{
    /// <param name="session">The session.</param>
    /// <param name="query">The query. Each source's only argument is its index in <paramref name="sources"/>.</param>
    /// <param name="sources">The sources. One that is used twice is listed twice.</param>
    /// <param name="keys">The columns that must identify a row of the result.</param>
    /// <param name="hasKeep">Whether events expire.</param>
    /// <param name="later">What the statement asks for. A result that can change follows its tables rather than wait.</param>
    /// <exception cref="TableException">The query is wrong, or no stream can keep its result up to date.</exception>
    public static async Task<RowQuery> PlanAsync(
        PlanningSession session, string query, IReadOnlyList<FollowedSource> sources, string[] keys, bool hasKeep, LaterRows later)
    {
        var tree = new StreamTree(session, sources);
        await tree.ParseAsync(query);
        var columns = (await session.CheckAsync(tree.Root)).Select(column => column with { Type = StepWriter.TypeOf(column) }).ToList();
        StreamPlanner.CheckUnique(columns.Select(column => column.Name), "result", "Rename one with AS.");
        if (tree.Root["modifiers"] is JsonArray and [{ } only] && only.Type() == "ORDER_MODIFIER" && SelectBinder.OnlyFilters(tree.Root))
            throw Refusal.Of("it sorts all rows of the stream", "Add LIMIT, or sort when you query the view.");

        var (rows, outputs) = await BindAsync(later);
        var mayFollow = later == LaterRows.Awaited && !hasKeep && tree.Copies.Count > 0;
        if (mayFollow && rows is { IsAppendOnly: false, FinalAt: null })
            (rows, outputs) = await BindAsync(later = LaterRows.Followed);

        var writer = new StepWriter(session);
        var (steps, time) = (new RelationSteps(writer, hasKeep), rows.IsAppendOnly ? null : rows.FinalAt);
        var last = await steps.OpenAsync(rows, [.. outputs, time]);
        var types = await writer.TypesAsync(last[0].Sql, outputs);
        if (columns.Zip(types).FirstOrDefault(pair => pair.First.Type != pair.Second) is ({ } retyped, var type))
            throw Refusal.Of($"in steps, {retyped.Name} would be {type} instead of {retyped.Type}", "Cast that column.");

        var fields = columns.Zip(outputs, (column, value) => $"{SqlText.Identifier(column.Name)} := {ResultLines.ValueOf(column, value)}");
        string[] key = [.. columns.Zip(outputs).Where(one => keys.Any(name => SqlText.IsSameName(name, one.First.Name)))
            .Select(one => StepWriter.KeyOf(one.Second, one.First.Type) ?? one.Second)];
        var result = writer.AddTable(key.Length, [], time is null ? RowExpiry.Never : RowExpiry.Watermark);
        await writer.EndAsync(last, result, [.. key, time, $"to_json(struct_pack({string.Join(", ", fields)}))"]);

        var inputs = sources.Union(tree.Followed.Keys).Where(source => source.Input is not null || source.Queries.Count > 0)
            .GroupBy(source => source.Table is null ? source.Name : source.Source.Server!, StringComparer.OrdinalIgnoreCase)
            .Select(same => InputOf([.. same], writer, tree)).ToList();
        var plan = new RowPlan([.. writer.Tables], [.. writer.Steps], [.. inputs.Select(input => input.Source)])
        {
            Columns = ResultLines.Describe(columns),
            IsAppendOnly = rows.IsAppendOnly,
        };
        List<string> fixedUses = later switch
        {
            LaterRows.Followed => [.. plan.Steps.Select(step => step.Query), .. sources.SelectMany(source => source.Queries)],
            LaterRows.Awaited => [.. DecidingTables.UsesIn(rows)],
            _ => [],
        };
        return new(plan, [.. inputs.Select(input => input.Node)], columns, tree.Copies, steps.KeepsEvents)
        {
            Fixed = [.. tree.Copies.Where(copy => fixedUses.Exists(copy.IsReadBy))],
        };

        Task<(Relation, string[])> BindAsync(LaterRows way) => new FromBinder(session, tree, way).BindAsync(tree.Root);
    }

    /// <summary>Describes a source, or the tables of one database, now that the used columns are known.</summary>
    private static (Node Node, RowSource Source) InputOf(FollowedSource[] sources, StepWriter writer, StreamTree tree)
    {
        var first = sources[0];
        if (first.HasEvents)
        {
            var reading = new ContinuousPlan
            {
                Columns = [new("r", "VARCHAR[]")],
                PartialColumns = [],
                Partial = string.Join(" UNION ALL ", first.Queries)
                    .Replace($"\"{first.Name}\"", $"\"{ContinuousPlan.SourceTable}\"", StringComparison.Ordinal),
                Windows = first.Watermark,
            };
            return (SqlPipelines.EventsOf(first.Source, first.Watermark), new([], JsonSerializer.Serialize(reading)));
        }

        int[] tables = [.. sources.Select(source => source.Input!.Value)];
        if (first.Table is null)
        {
            var types = first.Source.Columns.Where(one => first.UsedColumns.Contains(one.Name))
                .ToDictionary(one => one.Name, one => one.Type);
            if (tree.Followed.ContainsKey(first) && types.Values.FirstOrDefault(type => !ResultLines.Preserves(type)) is { } unnamed)
                throw Refusal.Of($"it keeps a column of type {unnamed} from a joined table", "Select the columns by name.");

            var values = types.Count == 0
                ? ""
                : $", unnest(json_transform_strict(text.c1, {SqlText.Quoted(JsonSerializer.Serialize(types))}))";
            writer.Tables[tables[0]] = new(0, 1, StepWriter.SelectOf([]) + values);
            var query = tree.Followed.TryGetValue(first, out var joined)
                ? ResultLines.Select(joined, [.. types.Select(column => new ResultColumn(column.Key, column.Value))])
                : null;
            return (EventNode<RowChange<SqlEvent>>.Of(new ViewChanges<SqlEvent>(first.Source.Name) { Query = query }), new(tables));
        }

        var database = new PostgresTables(first.Source.Server!, [.. sources.Select(source => source.UsedTable)]);
        foreach (var (table, (columns, keys)) in tables.Zip(database.Tables.Select(used => used.Layout!)))
        {
            writer.Tables[table] = new(
                keys, columns.Length, StepWriter.SelectOf(columns.Select(one => (SqlText.Identifier(one.Name), one.Type))));
        }

        return (EventNode<RowChange<DatabaseRow>>.Of(database), new(tables));
    }
}
