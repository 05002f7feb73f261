using System.Text.Json.Nodes;
using Cluster.Silo.Sql.Planning;
using Cluster.Silo.Sql.Splitting;

namespace Cluster.Silo.Streams.Sql.Rows;

/// <summary>
/// Solves a comparison with the current time for that time, which gives the period in which a row passes. The clock's side of the
/// comparison must never decrease as time passes.
/// </summary>
internal sealed class CurrentTime(PlanningSession session, Expressions expressions)
{
    private static readonly string[] Units = ["second", "minute", "hour", "day", "week", "month", "quarter", "year"];

    /// <summary>The name of a function by which a resolved expression reads the clock, or null.</summary>
    public static string? ClockIn(JsonNode? value) =>
        value.NodesOutsideSubqueries().Select(Repeatable.ClockOf).FirstOrDefault(clock => clock is not null);

    public async Task<Relation> FilterAsync(Relation rows, JsonObject condition)
    {
        if (condition.Type() == "COMPARE_BETWEEN")
        {
            rows = await expressions.FilterAsync(rows, AtMost("lower", "input"));
            return await expressions.FilterAsync(rows, AtMost("input", "upper"));
        }

        var (row, clock, clockIsLess, takesEqual) = (condition.Type(), condition["left"], condition["right"]) switch
        {
            ("COMPARE_GREATERTHAN", { } left, { } right) => (left, right, true, false),
            ("COMPARE_GREATERTHANOREQUALTO", { } left, { } right) => (left, right, true, true),
            ("COMPARE_LESSTHAN", { } left, { } right) => (left, right, false, false),
            ("COMPARE_LESSTHANOREQUALTO", { } left, { } right) => (left, right, false, true),
            ("COMPARE_EQUAL", { } left, { } right) => (left, right, (bool?)null, true),
            _ => throw Repeatable.Changing(ClockIn(condition)!),
        };
        if (ClockIn(row) is not null)
            (row, clock, clockIsLess) = (clock, row, !clockIsLess);

        // now() - ts < span means now() - span < ts.
        if (Operands(clock, "-") is [var now, var time] && Expressions.HasColumns(time) && !Expressions.HasColumns(row))
            (row, clock) = (time, Tree.Call("-", now.DeepClone(), row.DeepClone()));

        var value = await expressions.TextAsync(row);
        if (!rows.Covers(value))
            throw Refusal.Of("it compares the current time with no column of its own FROM", "Compare it with a time of those rows.");

        // Infinite times have no number, and the limits leave room for shifts.
        var micros = $"epoch_us(CASE WHEN {value} < DATE '1000-01-01' THEN DATE '1000-01-01' "
            + $"WHEN {value} > DATE '9000-01-01' THEN DATE '9000-01-01' ELSE {value} END)";
        var (reaches, exceeds) = (await FirstReachesAsync(clock, micros), await FirstReachesAsync(clock, $"{micros} + 1"));
        return rows.Where(new(value)
        {
            From = clockIsLess == true ? null : takesEqual ? reaches : exceeds,
            Until = clockIsLess == false ? null : takesEqual ? exceeds : reaches,
        });

        JsonObject AtMost(string low, string high) =>
            Tree.Compare("COMPARE_LESSTHANOREQUALTO", condition[low]!.DeepClone(), condition[high]!.DeepClone());
    }

    private static JsonObject[] Operands(JsonNode call, string function) =>
        call.Text("function_name") == function ? [.. call.Items("children")] : [];

    /// <summary>The first beginning of a unit, such as a day, that is not before a time.</summary>
    private static string RoundUp(string micros, string unit) =>
        $"epoch_us(date_trunc('{unit}', make_timestamp({micros} - 1)) + INTERVAL 1 {unit})";

    /// <summary>The first current time at which an expression is at least some time. Both are in Unix microseconds.</summary>
    private async Task<string> FirstReachesAsync(JsonNode clock, string micros)
    {
        var cast = clock.Class() == "CAST" ? clock["cast_type"].Text("id") : null;
        var unit = Operands(clock, "date_trunc") is [{ } part, _] ? part["value"].Text("value") : null;
        return (clock.Text("function_name") ?? cast, clock.Items("children").ToArray()) switch
        {
            ("now" or "current_timestamp" or "get_current_timestamp" or "transaction_timestamp" or "localtimestamp", []) => micros,
            ("today" or "current_date", []) => RoundUp(micros, "day"),
            ("ago", [var span]) => $"{micros} + {await LengthAsync(span)}",
            ("-", [var time, var span]) => await FirstReachesAsync(time, $"{micros} + {await LengthAsync(span)}"),
            ("+", [var time, var span]) => await FirstReachesAsync(time, $"{micros} - {await LengthAsync(span)}"),
            ("date_trunc", [_, var time]) when Units.Contains(unit, StringComparer.OrdinalIgnoreCase) =>
                await FirstReachesAsync(time, RoundUp(micros, unit!)),
            ("DATE", []) => await FirstReachesAsync(clock["child"]!, RoundUp(micros, "day")),
            ("TIMESTAMP" or "TIMESTAMP WITH TIME ZONE", []) => await FirstReachesAsync(clock["child"]!, micros),
            _ => throw Refusal.Of(
                "it cannot tell when a comparison with the current time changes",
                "Put the columns on one side. On the other, use now() or current_date with date_trunc, plus or minus an interval."),
        };
    }

    /// <summary>Months do not fit: a month before March 30 at 23:00 is later than a month before March 31 at 01:00.</summary>
    private async Task<string> LengthAsync(JsonObject span)
    {
        var isConstant = ClockIn(span) is null && !span.Nodes().Any(node => node.Class() is "COLUMN_REF" or "SUBQUERY");

        // DuckDB adds an integer only to a date.
        var interval = span.IntegerValue() is null ? span : Tree.Call("to_days", span.DeepClone());
        return isConstant && await TimeWindows.LengthAsync(interval, session) is { } length
            ? FormattableString.Invariant($"({length})")
            : throw Refusal.Of(
                "the current time can be shifted only by a constant interval of at most 10000 days, without months or years",
                "Write now() - INTERVAL 30 DAY, or shift the other side, as in ts + INTERVAL 1 MONTH > now().");
    }
}
