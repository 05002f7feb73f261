using System.Text.RegularExpressions;

namespace Cluster.PgWire;

/// <summary>The formats of <c>to_char</c>, <c>to_date</c> and <c>to_timestamp</c>, such as <c>YYYY-MM-DD</c>.</summary>
internal static partial class TimeFormats
{
    public static Term Print(Term value, string format)
    {
        var isMoment = value.TypeName is "timestamp" or "timestamptz";
        var clock = value.TypeName == "timestamptz" ? LocalTimes.ClockAt(value.Repeated()) : value.Repeated();
        var time = isMoment ? $"CAST({clock} AS TIMESTAMP)" : clock;
        List<string> pieces =
            [.. Parts(format).Select(part => part.Field is "" ? SqlText.Quoted(part.Text) : PrintField(part, time, value))];
        var text = pieces.Count == 0 ? "NULL" : $"concat({string.Join(", ", pieces)})";
        return new($"CAST(CASE WHEN {(isMoment ? $"isfinite({time})" : $"{time} IS NOT NULL")} THEN {text} END AS VARCHAR)", PgType.Text);
    }

    /// <summary>PostgreSQL also guesses at a text that strays from its format. Such a text is an error here.</summary>
    public static Term Parse(Term text, string format, PgType type)
    {
        var parts = Parts(format);
        var fields = parts.Select(part => part.Field).Where(field => field is not "").ToList();
        var (year, units) = (parts.FindIndex(part => part.Field is "YYYY" or "YY"), fields.SelectMany(UnitsOf).ToList());
        var hasConflict = units.Distinct().Count() < units.Count;
        var lacksZoneHour = fields.Contains("TZM") && !fields.Contains("TZH");
        if (year < 0 || hasConflict || lacksZoneHour)
            throw Translator.Refusal($"the format {format}, which lacks a year or TZH, or has fields that conflict");

        // The text may end anywhere after the year, and may continue after the format's end.
        var pattern = SqlText.Quoted("(?is)^ *" + string.Concat(parts.Select((part, i) =>
            $"(?:{PatternOf(part, parts.ElementAtOrDefault(i + 1))}{(i > year ? "|$" : "")})")) + @"(?:\D.*)?$");
        var month = fields.Exists(field => field is "MON" or "MONTH")
            ? $"(strpos('jan feb mar apr may jun jul aug sep oct nov dec', lower(left({Found("MON", "MONTH")}, 3))) + 3) // 4"
            : Number(1, "MM");
        var years = fields.Contains("YY") ? $"({Number(0, "YY")} + 30) % 100 + 1970" : Number(0, "YYYY");
        var hours = $"{Number(0, "HH24")} + {Number(0, "HH", "HH12")} % 12 + 12 * CAST(lower({Found("AM", "PM")}) = 'pm' AS INTEGER)";
        var offset = $"60 * {Number(0, "TZH")} + {Number(0, "TZM")} * CASE WHEN starts_with({Found("TZH")}, '-') THEN -1 ELSE 1 END";
        var day = $"make_date({years}, {month}, {Number(1, "DD")})";
        var result = type.Name == "date" ? day : $"{day} + to_microseconds(CAST(rpad({Found("MS", "US")}, 6, '0') AS BIGINT) "
            + $"+ 1000000::BIGINT * ((({hours}) * 60 + {Number(0, "MI")} - ({offset})) * 60 + {Number(0, "SS")}))";
        result = type.Name == "date" || fields.Contains("TZH") ? result : LocalTimes.InstantOf(result);
        return new(
            $"CAST(CASE WHEN regexp_matches({text.Repeated()}, {pattern}) THEN {result} WHEN {text.Sql} IS NOT NULL THEN "
                + $"error('\"' || {text.Sql} || {SqlText.Quoted($"\" does not have the format {format}.")}) END AS {type.DuckName})",
            type);

        string Found(params string[] names) =>
            fields.FindIndex(names.Contains) is >= 0 and var group ? $"regexp_extract({text.Sql}, {pattern}, {group + 1})" : "''";

        string Number(int absent, params string[] names) => $"coalesce(TRY_CAST({Found(names)} AS INTEGER), {absent})";
    }

    private static string PrintField(Part part, string time, Term value)
    {
        var isAvailable = value.TypeName switch
        {
            "interval" => part.Field is "DD" or "HH24" or "MI" or "SS",
            "time" => part.Field is "HH24" or "HH12" or "HH" or "MI" or "SS" or "MS" or "US" or "AM" or "PM",
            _ => true,
        };
        if (!isAvailable)
            throw Translator.Refusal($"{part.Text} in a format for {value.Type!.SqlName}");

        if (NumberOf(part.Field, time) is var (number, width))
        {
            var digits = part.IsCompact && part.Field is not ("MS" or "US") ? 1 : width;

            // The sign of an interval's days takes the place of a digit.
            var text = value.TypeName == "interval" && part.Field != "DD"
                ? $"CASE WHEN {number} < 0 THEN '-' END, printf('%0{digits}d', abs({number}))"
                : $"printf('%0{digits}d', {number})";
            var ending = $"CASE WHEN abs({number}) % 100 // 10 <> 1 THEN list_extract(['st', 'nd', 'rd'], abs({number}) % 10) END";
            return part.Ordinal is "" ? text : $"{text}, {InCaseOf(part.Ordinal, $"coalesce({ending}, 'th')")}";
        }

        var isLocal = value.TypeName == "timestamptz" && !LocalTimes.IsUtc;
        return InCaseOf(part.Text, part.Field switch
        {
            "MONTH" or "DAY" => $"printf('%{(part.IsCompact ? "" : "-9")}s', {part.Field}name({time}))",
            "MON" => $"strftime({time}, '%b')",
            "DY" => $"strftime({time}, '%a')",
            "AM" or "PM" => $"CASE WHEN hour({time}) < 12 THEN 'AM' ELSE 'PM' END",
            "TZ" when isLocal => throw Translator.Refusal("TZ in a format outside UTC. Use OF"),
            "OF" when isLocal && !part.IsCompact => $"regexp_extract({LocalTimes.OffsetText(value)}, '^.{{3,6}}')",
            "TZH" when isLocal && !part.IsCompact => LocalTimes.OffsetAt(value).Hours,
            "TZM" when isLocal => LocalTimes.OffsetAt(value).Minutes,
            "TZ" => value.TypeName == "timestamptz" ? "'UTC'" : "''",
            "OF" or "TZH" when !part.IsCompact => "'+00'",
            "TZM" => "'00'",
            _ => throw Translator.Refusal($"{part.Text} in this format"),
        });
    }

    private static string InCaseOf(string model, string text) =>
        char.IsLower(model[0]) ? $"lower({text})" : char.IsUpper(model[1]) ? $"upper({text})" : text;

    private static (string Sql, int Width)? NumberOf(string field, string time) => field switch
    {
        "YYYY" => ($"year({time})", 4),
        "YY" => ($"year({time}) % 100", 2),
        "IYYY" => ($"isoyear({time})", 4),
        "Q" => ($"quarter({time})", 1),
        "MM" => ($"month({time})", 2),
        "IW" => ($"week({time})", 2),
        "WW" => ($"(dayofyear({time}) + 6) // 7", 2),
        "W" => ($"(day({time}) + 6) // 7", 1),
        "DDD" => ($"dayofyear({time})", 3),
        "DD" => ($"day({time})", 2),
        "D" => ($"dayofweek({time}) + 1", 1),
        "ID" => ($"isodow({time})", 1),
        "HH24" => ($"hour({time})", 2),
        "HH12" or "HH" => ($"(hour({time}) + 11) % 12 + 1", 2),
        "MI" => ($"minute({time})", 2),
        "SS" => ($"second({time})", 2),
        "MS" => ($"millisecond({time}) % 1000", 3),
        "US" => ($"microsecond({time}) % 1000000", 6),
        _ => null,
    };

    /// <summary>A number has all its digits if another number follows it directly.</summary>
    private static string PatternOf(Part part, Part? next)
    {
        var isPacked = next is not null && (next.Field is "TZM" || NumberOf(next.Field, "") is not null);
        var zero = isPacked ? "0" : "0?";
        return part.Field switch
        {
            _ when part.Ordinal is not "" || (part.IsCompact && isPacked) => throw Translator.Refusal("FM or TH in this format"),
            "" when part.Text is [>= '0' and <= '9'] => throw Translator.Refusal("a digit in this format"),
            "" when part.Text is "-" or "/" or "." => "[-/.]",
            "" => string.Concat(part.Text.EnumerateRunes().Select(one => $@"\x{{{one.Value:x}}}")),
            "YYYY" => @"([1-9]\d{3})",
            "YY" => @"(\d\d)",
            "TZM" => @"([0-5]\d)",
            "MM" or "HH" or "HH12" => $"(1[0-2]|{zero}[1-9])",
            "DD" => $@"([12]\d|3[01]|{zero}[1-9])",
            "HH24" => $@"(1\d|2[0-3]|{zero}\d)",
            "MI" or "SS" => $@"([1-5]\d|{zero}\d)",
            "MS" or "US" when !isPacked => $@"(\d{{1,{(part.Field == "MS" ? 3 : 6)}}})",
            "MON" => "(jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)",
            "MONTH" => "(january|february|march|april|may|june|july|august|september|october|november|december) *",
            "DY" => "(mon|tue|wed|thu|fri|sat|sun)",
            "AM" or "PM" => "([ap]m)",
            "TZH" => @"([-+](?:0\d|1[0-5]))",
            _ => throw Translator.Refusal($"{part.Text} in this format"),
        };
    }

    /// <summary>The parts of a timestamp that a field sets.</summary>
    private static string[] UnitsOf(string field) => field switch
    {
        "YY" => ["YYYY"],
        "MON" or "MONTH" => ["MM"],
        "HH24" => ["HH", "AM"],
        "HH12" => ["HH"],
        "PM" => ["AM"],
        "MS" => ["US"],
        _ => [field],
    };

    private static List<Part> Parts(string format) => [.. Piece().Matches(format).Select(piece => piece.Groups).Select(groups =>
        groups["field"] is { Success: true, Value: var field }
            ? new Part(field, field.ToUpperInvariant(), groups["compact"].Success, groups["ordinal"].Value)
        : groups["text"].Success ? new(groups["text"].Value, "", false, "")
        : throw Translator.Refusal($"{groups[0].Value} in the format {format}. Put other text than fields in double quotes"))];

    /// <summary>A field has one case throughout, except a name. Some are listed only so as not to be read as shorter ones.</summary>
    [GeneratedRegex("(?<compact>FM|fm)?(?<field>Month|Mon|Day|Dy|TZH|TZM|TZ|OF"
        + "|SSSS|IDDD|IYYY|YYYY|YYY|YY|MONTH|MON|MM|MI|MS|DAY|DDD|DD|DY|D|HH24|HH12|HH|IW|ID|WW|W|Q|SS|US|AM|PM"
        + "|ssss|iddd|iyyy|yyyy|yyy|yy|month|mon|mm|mi|ms|day|ddd|dd|dy|d|hh24|hh12|hh|iw|id|ww|w|q|ss|us|am|pm)(?<ordinal>TH|th)?"
        + """|"(?<text>[^"\\]*)"|(?<text>[0-9]|[^ -~]+|[^A-Za-z"\\])|[A-Za-z]+|.""")]
    private static partial Regex Piece();

    /// <summary>A field with its modifiers FM and TH, or else plain text.</summary>
    private sealed record Part(string Text, string Field, bool IsCompact, string Ordinal);
}
