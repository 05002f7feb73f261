namespace Cluster.Silo.Streams.Sql.Rows;

/// <summary>
/// Aggregates events before they are joined with a followed table. The join then keeps a row for each key and group instead of each event.
/// </summary>
internal sealed class EarlyTotals(Expressions expressions)
{
    private readonly Dictionary<string, string> _ofBatch = [];
    private readonly List<AggregateCall> _beforeJoin = [], _afterJoin = [];

    /// <summary>Returns a relation with the rows of an aggregation.</summary>
    public Relation Of(Aggregation groups)
    {
        var (steps, events) = (new List<Relation>(), groups.Input);
        for (; !events.IsAppendOnly && InputOf(events) is { } below; events = below)
            steps.Insert(0, events);

        var joinsTable = steps is [JoinRelation join, ..] && expressions.IsFollowed(join.Right);
        if (!joinsTable || !events.IsAppendOnly)
            return groups;

        events = ComputeEarly(steps, events);
        var results = groups.Calls.ToDictionary(
            call => call.Name,
            call => call.Argument is { } value && !groups.Input.UsedBy([value]).Except(events.Columns).Any() ? Split(call) : null);
        if (results.ContainsValue(null))
            return groups with { Input = steps.Aggregate(events, Over) };

        var keys = events.UsedBy(Enumerable.Reverse(steps).Aggregate(groups.Keys.AsEnumerable(), NeededBelow));
        Relation totals = new Aggregation(new BatchTotals(events, keys, _ofBatch), keys, [.. _beforeJoin]);
        return new Projection(groups with { Input = steps.Aggregate(totals, Over), Calls = [.. _afterJoin] }, results!);
    }

    /// <summary>The input of a step that handles each of its rows by itself, or null.</summary>
    private static Relation? InputOf(Relation step) => step switch
    {
        Filter or Projection => ((RowWise)step).Input,
        JoinRelation { Kind: not "FULL" } join => join.Left,
        _ => null,
    };

    private static Relation Over(Relation input, Relation step) =>
        step is JoinRelation join ? join.With(input, join.Right, join.Conditions) : (RowWise)step with { Input = input };

    private static IEnumerable<string> NeededBelow(IEnumerable<string> needed, Relation step) => needed.Concat(step switch
    {
        Filter filter => [filter.Condition],
        Projection values => values.UsedBy(needed).Union(values.Unnested).Select(name => values.Values.GetValueOrDefault(name, name)),
        JoinRelation join => join.Conditions.Select(condition => condition.Sql).Append((join.Right as ConstantRows)?.Query ?? ""),
        _ => [],
    });

    /// <summary>Moves the values that need only the event before the join, so that a day is kept instead of each time in it.</summary>
    private static Relation ComputeEarly(List<Relation> steps, Relation events)
    {
        for (var i = 0; i < steps.Count; i++)
        {
            if (steps[i] is not Projection step)
                continue;

            var movesRows = Array.TrueForAll(step.Unnested, name => events.Covers(step.Values[name]));
            var parts = step.Values.ToLookup(value => events.Covers(value.Value) && (movesRows || !step.Unnested.Contains(value.Key)));
            events = new Projection(events, parts[true].ToDictionary()) { Unnested = movesRows ? step.Unnested : [] };
            steps[i] = step with { Values = parts[false].ToDictionary(), Unnested = movesRows ? [] : step.Unnested };
        }

        return events;
    }

    /// <summary>Returns the result of a call from its totals, or null if it has none.</summary>
    private string? Split(AggregateCall call) => call.Function switch
    {
        "count" or "count_star" => $"coalesce({Total("count", call, "sum")}, 0)::BIGINT",
        "sum" or "min" or "max" or "bool_and" or "bool_or" => Total(call.Function, call, call.Function),
        "avg" or "mean" => $"{Total("sum", call, "sum")}::DOUBLE / nullif({Total("count", call, "sum")}, 0)",
        _ => null,
    };

    private string Total(string function, AggregateCall call, string merge)
    {
        var (batch, early, late) = (expressions.NewColumn(), expressions.NewColumn(), expressions.NewColumn());
        _ofBatch[batch] = $"{function}({call.Argument})";
        _beforeJoin.Add(new(early, merge, $"{merge}({batch})", batch));
        _afterJoin.Add(new(late, merge, $"{merge}({early})", early));
        return late;
    }
}
