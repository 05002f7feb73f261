using Cluster.Silo.Sql.Planning;
using Cluster.Sql.Protocol;
using Cluster.Streams.Pipelines;

namespace Cluster.Silo.Streams.Sql.Rows;

/// <summary>Cuts a relation into steps. A step begins at a source or at an operator with state, and ends before the next one.</summary>
internal sealed class RelationSteps(StepWriter writer, bool hasKeep)
{
    private const string Tag = StepWriter.Tag;

    /// <summary>Whether some step keeps each event forever.</summary>
    public bool KeepsEvents { get; private set; }

    /// <summary>Returns the open steps whose rows add up to a relation, with the columns that some expressions use.</summary>
    public async Task<List<OpenStep>> OpenAsync(Relation rows, IEnumerable<string?> expressions)
    {
        var used = rows.UsedBy(expressions);
        switch (rows)
        {
            case Scan scan:
                return [Open(scan, used)];
            case ConstantRows constant:
                var query = $"SELECT '1' AS {Tag}, * FROM ({constant.Query}) t({string.Join(", ", constant.Names)})";
                return [new(query, new(RowStepKind.Map, []) { RunsAtStart = true })];
            case Filter filter:
                return (await OpenAsync(filter.Input, [.. used, filter.Condition]))
                    .ConvertAll(step => step.Select(used, $"WHERE {filter.Condition}"));
            case TimeFilter filter:
                return [await OpenAsync(filter, used)];
            case Projection projection:
                var items = used.Union(projection.Unnested).Select(name => $"{projection.Values.GetValueOrDefault(name, name)} AS {name}")
                    .ToList();
                return (await OpenAsync(projection.Input, items)).ConvertAll(step => step.Select(items));
            case BatchTotals totals:
                var values = totals.Keys.Concat(used.Except(totals.Keys).Select(name => $"{totals.Values[name]} AS {name}")).ToList();
                return (await OpenAsync(totals.Input, values))
                    .ConvertAll(step => step.Select(values, StepWriter.Clause("GROUP BY", totals.Keys.Append(Tag))));
            case Union union:
                return [.. await OpenAsync(union.Left, used), .. await OpenAsync(union.Right, used)];
            case JoinRelation join:
                return await OpenAsync(join, used);
            case Aggregation groups:
                return [await OpenAsync(groups, used)];
            default:
                return [await OpenAsync((Partitioning)rows, used)];
        }
    }

    private static OpenStep Reading(RowStepKind kind, params int[] tables) =>
        new($"SELECT * FROM {StepWriter.NameOf(tables[0])}", new(kind, tables));

    /// <summary>
    /// The right rows that a join may match. Of those with the same time, an ASOF join must choose the same one in each run. With several
    /// keys, and the tag is one, DuckDB's ASOF join would also match NULL with NULL.
    /// </summary>
    private static string Candidates(JoinRelation join, string right, string[] columns)
    {
        var known = join.Compared(condition => !condition.MatchesNull).Select(pair => $"({pair.Right}) IS NOT NULL").Append("true");
        return !join.IsAsOf ? right
            : $"SELECT * FROM ({right}) WHERE {string.Join(" AND ", known)} QUALIFY row_number() OVER ("
                + $"{StepWriter.Clause("PARTITION BY", join.Compared().Select(pair => pair.Right).Append(Tag))} "
                + $"{StepWriter.Clause("ORDER BY", columns)}) = 1";
    }

    private OpenStep Open(Scan scan, string[] used)
    {
        var source = scan.Source;
        source.UsedColumns.UnionWith(used.Select(column => scan.Names[column]));
        var items = string.Concat(used.Select(column => $", {SqlText.Identifier(scan.Names[column])} AS {column}"));
        if (source.HasEvents)
        {
            return new($"SELECT ({source.Watermark?.Time ?? "NULL"})::VARCHAR AS {Tag}{items} FROM \"{source.Name}\"",
                new(RowStepKind.Map, []), source);
        }

        var table = source.Input ??= writer.AddTable(0, [.. source.Source.Columns.Select(one => (SqlText.Identifier(one.Name), one.Type))]);
        return new($"SELECT {Tag}{items} FROM {StepWriter.NameOf(table)}", new(RowStepKind.Map, [table]));
    }

    private async Task<OpenStep> OpenAsync(TimeFilter filter, string[] used)
    {
        string[] times = [.. filter.Conditions.Select(condition => condition.Sql).Distinct()];
        var input = await OpenAsync(filter.Input, [.. used, .. times]);
        if ((await writer.TypesAsync(input[0].Sql, times)).FirstOrDefault(one => one != "DATE" && !EventTimeBinder.IsTimestamp(one))
            is { } type)
        {
            throw Refusal.Of($"it compares the current time with a value of type {type}", "Cast that value to TIMESTAMPTZ.");
        }

        const string From = "\"cluster from\"", Until = "\"cluster until\"";
        var starts = filter.Conditions.Select(one => one.From).OfType<string>().Append("0");
        var ends = filter.Conditions.Select(one => one.Until).OfType<string>().Append("NULL");
        input = input.ConvertAll(step => step.Select(
            [$"greatest({string.Join(", ", starts)}) AS {From}", $"least({string.Join(", ", ends)}) AS {Until}", .. used],
            $"WHERE {string.Join(" AND ", times.Select(time => $"({time}) IS NOT NULL"))}"));
        string[] columns = [From, .. used];
        var all = await writer.EndAsync(input, [], Until, columns, RowExpiry.Never);
        var passing = writer.AddTable(0, [.. columns.Zip(await writer.TypesAsync(input[0].Sql, columns))]);
        writer.AddClock(all, passing);
        return Reading(RowStepKind.Map, passing).Select(used);
    }

    private async Task<List<OpenStep>> OpenAsync(JoinRelation join, string[] used)
    {
        var (on, times) = (string.Join(" AND ", join.Conditions.Select(one => $"({one.Sql})").DefaultIfEmpty("true")), join.ExpiresAt);
        if (join.IsAsOf && join.Compared().Count() < join.Conditions.Length)
            throw Refusal.Of("a condition of its ASOF JOIN does not compare the two sides", "Move that condition to a subquery.");

        var (kind, columns) = ($"{(join.IsAsOf ? "ASOF " : "")}{join.Kind} JOIN", join.Right.UsedBy([.. used, on]));
        var tag = join.Kind == "FULL" ? $"coalesce(l.{Tag}, r.{Tag})" : $"l.{Tag}";
        var right = await OpenAsync(join.Right, columns);
        string?[] needed = [.. used, on, join.IsRowWise ? right[0].Sql : null, join.Waits ? join.Left.FinalAt : null];
        var left = await OpenAsync(join.Left, needed);
        if (join.Waits)
        {
            var unmatched = $"WHERE NOT EXISTS (FROM ({right[0].Sql}) r WHERE {on})";
            return await LookUpAsync(join, left, join.Left.UsedBy(needed), unmatched, used, JoinTable);
        }

        if (join.IsRowWise)
            return left.ConvertAll(JoinTable);

        var pairs = join.Compared(condition => condition.IsEquality).ToList();
        var lacksKeys = pairs.Count == 0 && times.Contains(null);
        if (lacksKeys && !HasSmallSide(join))
        {
            throw Refusal.Of(
                "a join has no equality between its sides, so each change would meet all rows",
                "Join ON equal keys, or aggregate one side to a single row.");
        }

        var types = await writer.TypesAsync(
            $"FROM ({left[0].Sql}) l, ({right[0].Sql}) r", pairs.Select(pair => $"coalesce({pair.Left}, {pair.Right})"));
        int[] tables =
        [
            await SideAsync(join.Left, left, pairs.Select(pair => pair.Left), times[0], mayExpire: true),
            await SideAsync(join.Right, right, pairs.Select(pair => pair.Right), times[1], mayExpire: !join.IsAsOf),
        ];
        var joined = Reading(RowStepKind.Join, tables).Select(
            used, $"{kind} ({Candidates(join, Reading(RowStepKind.Join, tables[1]).Sql, columns)}) r ON l.{Tag} = r.{Tag} AND {on}", tag);
        return [joined with { Step = joined.Step with { Outer = join.Outer } }];

        OpenStep JoinTable(OpenStep step) => step.Select(used, $"{kind} ({Candidates(join, right[0].Sql, columns)}) r ON {on}", tag);

        Task<int> SideAsync(Relation side, List<OpenStep> steps, IEnumerable<string> keys, string? time, bool mayExpire) => writer.EndAsync(
            steps, [.. keys.Zip(types, (key, type) => StepWriter.KeyOf($"({key})::{type}", type)).OfType<string>()], time,
            side.UsedBy([.. used, on]), ExpiryOf(join, side, time, mayExpire && (join.IsAppendOnly || join.Lags.Count == 0)));
    }

    /// <summary>
    /// Joins events with a table in a step that keeps those without a match. While events are read, one query sees one version of the
    /// table, so it can join most of them itself and send only the rest to that step.
    /// </summary>
    private async Task<List<OpenStep>> LookUpAsync(
        JoinRelation join, List<OpenStep> events, string[] kept, string unmatched, string[] used, Func<OpenStep, OpenStep> joinTable)
    {
        var time = join.Left.FinalAt;
        var waiting = writer.KeyByRow(await writer.EndAsync(
            events.ConvertAll(step => step.Events is null ? step : step.Select(kept, unmatched)), [], time, kept,
            ExpiryOf(join, join.Left, time, mayExpire: true, keepsRows: false)));
        var joined = await writer.EndAsync([joinTable(Events(RowStepKind.Lookup, waiting))], [], null, used, RowExpiry.Never);
        return [.. events.Where(step => step.Events is not null).Select(joinTable), Events(RowStepKind.Map, writer.KeyByRow(joined))];

        static OpenStep Events(RowStepKind kind, int table) =>
            Reading(kind, table) with { Step = new(kind, [table]) { IsAppendOnly = true } };
    }

    private static bool HasSmallSide(JoinRelation join) => join.Left.HasAtMostOneRow || join.Right.HasAtMostOneRow || join.Left.IsConstant;

    private async Task<OpenStep> OpenAsync(Aggregation groups, string[] used)
    {
        var calls = Array.FindAll(groups.Calls, call => used.Contains(call.Name));
        var columns = groups.Input.UsedBy([.. groups.Keys, .. calls.Select(call => call.Sql)]);
        var input = await OpenAsync(groups.Input, columns);
        var keys = await writer.KeysAsync(input[0].Sql, groups.Keys);
        var sums = SignedSums.Of(
            calls, await writer.TypesAsync(input[0].Sql, calls.Select(call => call.Argument ?? "1")), groups.Input.IsAppendOnly);
        var expiry = ExpiryOf(groups, groups.Input, groups.FinalAt, groups.Keys.Length > 0, keepsRows: sums is null);
        if (groups.HasSubtotals && expiry >= RowExpiry.Forget)
        {
            throw Refusal.Of(
                "KEEP would remove groups, but their subtotals would still count the events",
                "Remove KEEP, and filter by the current time, as in WHERE ts > now() - INTERVAL 1 DAY.");
        }

        var table = await writer.EndAsync(input, keys, groups.FinalAt, columns, expiry);

        var step = Reading(sums is null ? RowStepKind.Recompute : RowStepKind.Sum, table);
        step = step with { Step = step.Step with { RunsAtStart = groups.Keys.Length == 0 } };
        var by = StepWriter.Clause("GROUP BY", groups.Keys);
        if (sums is null)
            return step.Select([.. groups.Keys, .. calls.Select(call => $"{call.Sql} AS {call.Name}")], by, $"min({Tag})");

        string[] stored = [.. groups.Keys, .. sums.Names];
        step = step.Select([.. groups.Keys, .. sums.OfRow]);
        var totals = writer.AddTable(keys.Length, [.. stored.Zip(await writer.TypesAsync(step.Sql, stored))]);
        step = (step with { Sql = $"{step.Sql} UNION ALL FROM {StepWriter.NameOf(totals)}" })
            .Select([.. groups.Keys, .. sums.Merged], by is "" ? "" : $"{by} HAVING {sums.HasRows}", "'1'");
        await writer.EndAsync([step], totals, [.. keys, null, .. stored]);
        return Reading(RowStepKind.Map, totals).Select([.. groups.Keys, .. sums.Results]);
    }

    private async Task<OpenStep> OpenAsync(Partitioning rows, string[] used)
    {
        var columns = rows.Input.UsedBy([.. used, .. rows.Keys, .. rows.Layers.SelectMany(layer => layer.Values)]);
        var input = await OpenAsync(rows.Input, columns);
        var order = rows.ExpiresAt is null && rows.Lags.Count > 0 ? $"epoch_us({rows.Order})" : null;
        var table = await writer.EndAsync(
            input, await writer.KeysAsync(input[0].Sql, rows.Keys), rows.ExpiresAt ?? order, columns,
            ExpiryOf(rows, rows.Input, rows.ExpiresAt, rows.Keys.Length > 0));

        var step = Reading(RowStepKind.Recompute, table);
        foreach (var layer in rows.Layers)
            step = step with { Sql = $"SELECT *, {string.Join(", ", layer.Select(one => $"{one.Value} AS {one.Key}"))} FROM ({step.Sql})" };

        return order is null ? step : (step with { Step = step.Step with { IsOrdered = true } })
            .Select(used, $"WHERE {order} >= split_part(l.{Tag}, ' ', 2)::BIGINT", $"split_part({Tag}, ' ', 1) || ' ' || {order}");
    }

    /// <summary>KEEP applies only to events. Other rows may still be retracted, and leave the state then.</summary>
    private RowExpiry ExpiryOf(Relation output, Relation input, string? time, bool mayExpire, bool keepsRows = true)
    {
        var hasEvents = input.IsAppendOnly && !input.IsConstant;
        var keepApplies = hasKeep && hasEvents && mayExpire;
        var expiry = time is not null ? RowExpiry.Watermark
            : !keepApplies ? RowExpiry.Never
            : output.IsAppendOnly || output.Lags.Count > 0 ? RowExpiry.Forget
            : RowExpiry.Retract;
        if (expiry == RowExpiry.Never && keepsRows)
            KeepsEvents |= hasEvents || input.Lags.Count > 0;
        return expiry;
    }
}
