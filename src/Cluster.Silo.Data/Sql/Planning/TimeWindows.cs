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
    public const string Usage = "Write tumble(follow('...'), time, size) or hop(follow('...'), time, every, size). "
        + "Optionally add an offset after the size, lateness => INTERVAL 5 SECOND and idle => INTERVAL 1 MINUTE.";

    public static readonly IReadOnlyList<string> Columns = ["window_start", "window_end"];

    private const int MaxOverlap = 1000;
    private const int MaxDays = 10_000;

    public static bool IsCall(JsonObject table) => table["function"].Text("function_name") is "tumble" or "hop";

    public static async Task<TimeWindows> ReadAsync(JsonObject table, JsonObject source, PlanningSession session)
    {
        var function = table["function"].Text("function_name");
        var arguments = QueryTree.Options(table).ToLookup(option => option.Name, option => option.Value, StringComparer.OrdinalIgnoreCase);
        var unnamed = arguments[""].ToList();
        var namesWrongOption = arguments.Where(named => named.Key != "")
            .Any(named => named.Key.ToUpperInvariant() is not ("LATENESS" or "IDLE") || named.Count() > 1);
        var lacksLateness = arguments.Contains("idle") && !arguments.Contains("lateness");
        var hasWrongArguments = !TakesUnnamed(function!, unnamed.Count) || namesWrongOption || lacksLateness;
        if (hasWrongArguments || table.Nodes().Any(NeedsOtherRows))
            throw Refusal.Of($"{function} does not take these arguments", Usage);

        var (size, every, offset) = await SizesAsync(function!, unnamed, session).ConfigureAwait(false);
        var time = await TimeAsync(unnamed[0], source, session).ConfigureAwait(false);
        var start = StartOf(time, size, every, offset);
        var rows = await session.ParseAsync(
            $"SELECT *, window_start + {Interval(size)} AS window_end FROM (SELECT *, {start} AS window_start FROM source)")
            .ConfigureAwait(false);
        rows.Nodes().Single(node => node.Type() == "BASE_TABLE").ReplaceWith(source.DeepClone());
        return new TimeWindows(rows, size, await OptionAsync("lateness").ConfigureAwait(false) is { } lateness
            ? new ClosingWindows(time, lateness, await OptionAsync("idle").ConfigureAwait(false)) { Size = TimeSpan.FromMicroseconds(size) }
            : null);

        async Task<TimeSpan?> OptionAsync(string name) => arguments[name].FirstOrDefault() is { } value
            ? TimeSpan.FromMicroseconds(await SpanAsync(value, name, session).ConfigureAwait(false))
            : null;
    }

    /// <summary>Whether a node makes an expression more than a function of one row.</summary>
    public static bool NeedsOtherRows(JsonObject node) =>
        node.Class() is "SUBQUERY" or "WINDOW" || SafeFunctions.IsAggregate(node) || node.IsUnnest();

    public static string Interval(long microseconds) => string.Create(CultureInfo.InvariantCulture, $"to_microseconds({microseconds})");

    /// <summary>Whether a function takes this many arguments without a name, after its rows.</summary>
    public static bool TakesUnnamed(string function, int count) =>
        (function, count) is ("watermark", 1) or ("session", 2) or ("tumble", 2 or 3) or ("hop", 3 or 4);

    /// <summary>Reads the size, the step and the offset from the arguments that begin with the time.</summary>
    public static async Task<(long Size, long Every, long Offset)> SizesAsync(
        string function, List<JsonNode> arguments, PlanningSession session)
    {
        var sizeAt = function == "hop" ? 2 : 1;
        var size = await SpanAsync(arguments[sizeAt], "size", session).ConfigureAwait(false);
        var every = await SpanAsync(arguments[1], "step", session).ConfigureAwait(false);
        var offset = arguments.Count == sizeAt + 1 ? 0 : await LengthAsync(arguments[^1], session).ConfigureAwait(false)
            ?? throw Refusal.Of(
                $"a window's offset must be an interval of at most {MaxDays} days, without months or years",
                "Write it like INTERVAL 6 HOUR.");
        return every > size || size > every * MaxOverlap
            ? throw Refusal.Of($"the size of a hopping window must be 1 to {MaxOverlap} times its step", Usage)
            : (size, every, offset);
    }

    /// <summary>An expression that gives the start of each window of a time in microseconds.</summary>
    public static string StartOf(string time, long size, long every, long offset)
    {
        var last = $"time_bucket({Interval(every)}, make_timestamp({time}){(offset == 0 ? "" : $", {Interval(offset)}")})";
        return every == size ? last
            : $"unnest(coalesce(range({last}, make_timestamp({time}) - {Interval(size)}, {Interval(-every)}), [NULL]))";
    }

    public static async Task<string> TimeAsync(JsonNode time, JsonObject source, PlanningSession session)
    {
        var type = (await session.DescribeAsync(QueryTree.Select([time.DeepClone()], source.DeepClone())).ConfigureAwait(false))[0].Type;
        var text = await session.ExpressionAsync(time).ConfigureAwait(false);
        return time.Nodes().Any(node => node.Class() == "COLUMN_REF")
            ? MicrosOf(text, type)
            : throw Refusal.Of($"the event time {text} is a constant", "Name a column, without single quotes.");
    }

    public static string MicrosOf(string time, string type) => type switch
    {
        // A cast to TIMESTAMP would ignore the offset in the text.
        "VARCHAR" => $"epoch_us(CAST({time} AS TIMESTAMPTZ))",
        "DATE" or "TIMESTAMP" or "TIMESTAMP WITH TIME ZONE" => $"epoch_us({time})",
        "TIMESTAMP_S" or "TIMESTAMP_MS" or "TIMESTAMP_NS" => $"epoch_us(CAST({time} AS TIMESTAMP))",
        _ => throw Refusal.Of(
            $"the event time {time} is of type {type}", "Convert it to a timestamp, as epoch_ms(...) and to_timestamp(...) do."),
    };

    public static async Task<long> SpanAsync(JsonNode value, string name, PlanningSession session) =>
        await LengthAsync(value, session).ConfigureAwait(false) is { } span && span >= (name == "lateness" ? 0 : 1)
            ? span
            : throw Refusal.Of(
                $"a window's {name} must be a positive interval of at most {MaxDays} days, without months or years",
                "Write it like INTERVAL 5 MINUTE. For months, group by date_trunc('month', time).");

    /// <summary>A constant interval in microseconds; null if it is none, has months, or is too long.</summary>
    public static async Task<long?> LengthAsync(JsonNode value, PlanningSession session)
    {
        var text = await session.ExpressionAsync(value).ConfigureAwait(false);
        var row = await session.RowAsync(
            $"SELECT if(year(span) = 0 AND month(span) = 0, epoch_us(span), NULL) FROM (SELECT TRY_CAST({text} AS INTERVAL) AS span)")
            .ConfigureAwait(false);
        return row[0] is long span && Math.Abs(span / 2) <= MaxDays * TimeSpan.MicrosecondsPerDay / 2 ? span : null;
    }
}
