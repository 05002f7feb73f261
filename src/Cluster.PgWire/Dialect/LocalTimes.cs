using System.Text.RegularExpressions;

namespace Cluster.PgWire;

/// <summary>
/// The expressions that depend on the session's time zone. Silos compute in UTC, so a translation for another zone converts explicitly.
/// </summary>
internal static partial class LocalTimes
{
    /// <summary>Matches the text of a timestamp that has an offset, in .NET and in DuckDB.</summary>
    public const string WithOffset = ":.*-|[+Z]";

    private static readonly PgType Timestamp = PgType.Named("timestamp")!;
    private static readonly PgType Instant = PgType.Named("timestamptz")!;

    // Any conversion may need the zone, and a translation never leaves its thread.
    [ThreadStatic]
    private static SessionZone? _zone;

    public static bool IsUtc => _zone is null;

    /// <summary>Runs a translation for a zone, or for UTC if it is null.</summary>
    public static T Within<T>(SessionZone? zone, Func<T> translate)
    {
        _zone = zone;
        try
        {
            return translate();
        }
        finally
        {
            _zone = null;
        }
    }

    /// <summary>The TIMESTAMP that the zone's clocks show at an instant.</summary>
    public static string ClockAt(string instant) => _zone switch
    {
        null => instant,
        { Rules: null } => $"(CAST({instant} AS TIMESTAMP) + to_minutes({(int)_zone.Offset.TotalMinutes}))",
        _ => $"timezone({SqlText.Quoted(_zone.Name)}, {instant})",
    };

    /// <summary>The instant at which the zone's clocks show a date or a timestamp.</summary>
    public static string InstantOf(string clock) => _zone switch
    {
        null => clock,
        { Rules: null } => $"CAST(CAST({clock} AS TIMESTAMP) - to_minutes({(int)_zone.Offset.TotalMinutes}) AS TIMESTAMPTZ)",
        _ => $"timezone({SqlText.Quoted(_zone.Name)}, CAST({clock} AS TIMESTAMP))",
    };

    /// <summary>The text of an instant's offset: its sign and hours, and its minutes and seconds.</summary>
    public static (string Hours, string Minutes, string Seconds) OffsetAt(Term instant)
    {
        var seconds = $"((epoch_us({ClockAt(instant.Repeated())}) - epoch_us({instant.Sql})) // 1000000)";
        return (
            $"printf('%s%02d', CASE WHEN {seconds} < 0 THEN '-' ELSE '+' END, abs({seconds}) // 3600)",
            $"printf('%02d', abs({seconds}) // 60 % 60)",
            $"printf('%02d', abs({seconds}) % 60)");
    }

    /// <summary>An instant's offset as in <c>+01</c> or <c>-03:30</c>.</summary>
    public static string OffsetText(Term instant)
    {
        var (hours, minutes, seconds) = OffsetAt(instant);
        return $"regexp_replace({hours} || ':' || {minutes} || ':' || {seconds}, '(:00)+$', '')";
    }

    public static Term TextOf(Term instant) => new(
        $"(CAST({ClockAt(instant.Repeated())} AS VARCHAR) || CASE WHEN isfinite({instant.Sql}) THEN {OffsetText(instant)} ELSE '' END)",
        PgType.Text);

    /// <summary>Whether the text of an interval has calendar units, whose length depends on the zone.</summary>
    public static bool HasDays(string interval) => CalendarUnit().IsMatch(interval);

    /// <summary>Whether a series with this step follows the zone's clocks.</summary>
    public static bool StepsByDays(Term step)
    {
        var text = step.IsNull ? "" : step.Constant("step of a series outside UTC");
        return HasDays(text) && ClockUnit().IsMatch(text)
            ? throw Translator.Refusal("a step that mixes days and hours outside UTC")
            : HasDays(text);
    }

    /// <summary>Returns a call whose result in this zone differs from that in <c>functions.sql</c>, or else null.</summary>
    public static Term? Call(string name, List<Term> values) => IsUtc ? null : (name, values) switch
    {
        ("current_date", []) => Functions.Call("date", [Functions.Call("now", [])]),
        ("localtimestamp", []) => Clock(Functions.Call("now", [])),
        ("date", [{ TypeName: "timestamptz" } time]) => Functions.Call(name, [Clock(time)]),
        ("age", [var time]) => Functions.Call(name, [Clock(Functions.Call("current_date", [])), Clock(time)]),
        ("age", [{ TypeName: "timestamptz" } end, var start]) => Functions.Call(name, [Clock(end), Clock(start)]),
        ("extract", [var field, { TypeName: "timestamptz" } time]) when field.Text?.ToLowerInvariant() != "epoch" =>
            Functions.Call(name, [field, Clock(time)]),
        ("date_trunc", [var unit, { TypeName: "timestamptz" } time]) => Truncate(unit, time),
        ("+" or "-", [{ TypeName: "timestamptz" } time, { TypeName: "interval" } span]) => Shift(time, name, span),
        ("+", [{ TypeName: "interval" } span, { TypeName: "timestamptz" } time]) => Shift(time, name, span),
        _ => null,
    };

    private static Term Clock(Term time) => Casts.Convert(time, Timestamp);

    /// <summary>Units below a day keep the offset, which tells the two hours apart that repeat when summer time ends.</summary>
    private static Term Truncate(Term unit, Term time)
    {
        var truncated = Functions.Call("date_trunc", [unit, Clock(time)]).Sql;
        return new(
            unit.Text?.ToLowerInvariant() is "hour" or "minute" or "second"
                ? $"CAST(CASE WHEN isinf({time.Repeated()}) THEN {time.Sql}::TIMESTAMP "
                    + $"ELSE {time.Sql}::TIMESTAMP - ({Clock(time).Sql} - {truncated}) END AS TIMESTAMPTZ)"
                : InstantOf(truncated),
            Instant);
    }

    /// <summary>Months and days move the clock, and the rest of the interval moves the instant.</summary>
    private static Term Shift(Term time, string sign, Term span)
    {
        var (months, days) = ($"(12 * year({span.Repeated()}) + month({span.Sql}))::INTEGER", $"day({span.Sql})::INTEGER");
        var calendar = $"(to_months({months}) + to_days({days}))";
        var moved = $"CASE WHEN {months} = 0 AND {days} = 0 THEN {time.Repeated()} "
            + $"ELSE {InstantOf($"{ClockAt(time.Sql)} {sign} {calendar}")} END";
        return new($"CAST(CAST({moved} AS TIMESTAMP) {sign} ({span.Sql} - {calendar}) AS TIMESTAMPTZ)", Instant);
    }

    [GeneratedRegex("year|mon|week|[0-9 ]d", RegexOptions.IgnoreCase)]
    private static partial Regex CalendarUnit();

    [GeneratedRegex(@"hour|min|sec|[0-9][hms]\b|[1-9][0-9]*:|:0?[1-9]", RegexOptions.IgnoreCase)]
    private static partial Regex ClockUnit();
}
