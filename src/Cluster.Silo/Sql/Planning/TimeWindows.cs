using System.Globalization;
using System.Text.Json.Nodes;
using Cluster.Silo.Sql.Splitting;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Planning;

/// <summary>A call of <c>tumble</c> or <c>hop</c>.</summary>
/// <param name="Rows">A query that gives each row of the source once for each of its windows, followed by their start and end.</param>
/// <param name="Size">The length of a window in microseconds.</param>
/// <param name="Closing">The watermark; null if the windows stay open.</param>
internal sealed record TimeWindows(JsonObject Rows, long Size, ClosingWindows? Closing)
{
    public const string Usage = "Write tumble(follow('...'), time, size) or hop(follow('...'), time, every, size), "
        + "and optionally add lateness => INTERVAL 5 SECOND and idle => INTERVAL 1 MINUTE.";

    public static readonly IReadOnlyList<string> Columns = ["window_start", "window_end"];

    private const int MaxOverlap = 1000;
    private const int MaxDays = 10_000;

    public static bool IsCall(JsonObject table) => table["function"].Text("function_name") is "tumble" or "hop";

    public static async Task<TimeWindows> ReadAsync(JsonObject table, JsonObject source, PlanningSession session)
    {
        var function = table["function"].Text("function_name");
        var arguments = QueryTree.Options(table).ToLookup(option => option.Name, option => option.Value, StringComparer.OrdinalIgnoreCase);
        var unnamed = arguments[""].ToList();
        if (unnamed.Count != (function == "hop" ? 3 : 2)
            || arguments.Any(named => named.Key != "" && (named.Key.ToUpperInvariant() is not ("LATENESS" or "IDLE") || named.Count() > 1))
            || (arguments.Contains("idle") && !arguments.Contains("lateness"))
            || table.Nodes().Any(node => node.Class() is "SUBQUERY" or "WINDOW" || SafeFunctions.IsAggregate(node) || node.IsUnnest()))
        {
            throw Refusal.Of($"{function} does not take these arguments", Usage);
        }

        var size = await SpanAsync(unnamed[^1], "size", session).ConfigureAwait(false);
        var every = await SpanAsync(unnamed[1], "step", session).ConfigureAwait(false);
        if (every > size || size > every * MaxOverlap)
            throw Refusal.Of($"the size of a hopping window must be 1 to {MaxOverlap} times its step", Usage);

        var time = await TimeAsync(unnamed[0], source, session).ConfigureAwait(false);
        var last = $"time_bucket({Interval(every)}, make_timestamp({time}))";
        var start = every == size
            ? last
            : $"unnest(coalesce(range({last}, make_timestamp({time}) - {Interval(size)}, {Interval(-every)}), [NULL]))";
        var rows = await session.ParseAsync(
            $"SELECT *, window_start + {Interval(size)} AS window_end FROM (SELECT *, {start} AS window_start FROM source)")
            .ConfigureAwait(false);
        rows.Nodes().Single(node => node.Type() == "BASE_TABLE").ReplaceWith(source.DeepClone());
        return new TimeWindows(rows, size, await OptionAsync("lateness").ConfigureAwait(false) is { } lateness
            ? new ClosingWindows(time, lateness, await OptionAsync("idle").ConfigureAwait(false))
            : null);

        async Task<TimeSpan?> OptionAsync(string name) => arguments[name].FirstOrDefault() is { } value
            ? TimeSpan.FromMicroseconds(await SpanAsync(value, name, session).ConfigureAwait(false))
            : null;
    }

    private static string Interval(long microseconds) => string.Create(CultureInfo.InvariantCulture, $"to_microseconds({microseconds})");

    private static async Task<string> TimeAsync(JsonNode time, JsonObject source, PlanningSession session)
    {
        var type = (await session.DescribeAsync(QueryTree.Select([time.DeepClone()], source.DeepClone())).ConfigureAwait(false))[0].Type;
        var text = await session.ExpressionAsync(time).ConfigureAwait(false);
        return type switch
        {
            _ when !time.Nodes().Any(node => node.Class() == "COLUMN_REF") =>
                throw Refusal.Of($"the event time {text} is a constant", "Name a column, without single quotes."),

            // A cast to TIMESTAMP would ignore the offset in the text.
            "VARCHAR" => $"epoch_us(CAST({text} AS TIMESTAMPTZ))",
            "DATE" or "TIMESTAMP" or "TIMESTAMP WITH TIME ZONE" => $"epoch_us({text})",
            "TIMESTAMP_S" or "TIMESTAMP_MS" or "TIMESTAMP_NS" => $"epoch_us(CAST({text} AS TIMESTAMP))",
            _ => throw Refusal.Of(
                $"the event time {text} is of type {type}", "Convert it to a timestamp, as epoch_ms(...) and to_timestamp(...) do."),
        };
    }

    private static async Task<long> SpanAsync(JsonNode value, string name, PlanningSession session)
    {
        var text = await session.ExpressionAsync(value).ConfigureAwait(false);
        var row = await session.RowAsync(
            $"SELECT if(year(span) = 0 AND month(span) = 0, epoch_us(span), NULL) FROM (SELECT TRY_CAST({text} AS INTERVAL) AS span)")
            .ConfigureAwait(false);
        return row[0] is long span && span >= (name == "lateness" ? 0 : 1) && span <= MaxDays * TimeSpan.MicrosecondsPerDay
            ? span
            : throw Refusal.Of(
                $"a window's {name} must be a positive interval of at most {MaxDays} days, without months or years",
                "Write it like INTERVAL 5 MINUTE. For months, group by date_trunc('month', time).");
    }
}
