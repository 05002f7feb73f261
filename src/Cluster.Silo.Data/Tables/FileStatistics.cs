using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Cluster.Silo.Tables;

/// <summary>Writes and reads the statistics of a data file. Readers skip files by them, so a bound is only ever rounded outward.</summary>
internal static class FileStatistics
{
    /// <summary>Writers truncate strings to this length.</summary>
    private const int Prefix = 32;

    private const long Millisecond = TimeSpan.TicksPerMillisecond;

    /// <summary>Serializes statistics from the exact bounds of all non-partition columns. A column with NaN has no bounds.</summary>
    public static string Write(long rows, IEnumerable<(TableColumn Column, ColumnRange Range)> columns)
    {
        var least = new JsonObject();
        var greatest = new JsonObject();
        var nulls = new JsonObject();
        var isComplete = true;
        foreach (var (column, range) in columns)
        {
            Put(least, column, Written(column, range.Min, isUpper: false));
            Put(greatest, column, Written(column, range.Max, isUpper: true));
            Put(nulls, column, range.Nulls);
            isComplete &= column.IsNested
                ? $"{JsonNode.Parse(column.Type)!["type"]}" != "struct"
                : (least.ContainsKey(column.Name) && greatest.ContainsKey(column.Name)) || range.Nulls == rows
                    || column.Type is "boolean" or "binary";
        }

        // If only some columns have bounds, deltalake treats the missing bounds as null, and filters on those columns drop every row.
        var statistics = new JsonObject { ["numRecords"] = rows, ["nullCount"] = nulls };
        if (isComplete)
        {
            statistics["minValues"] = least;
            statistics["maxValues"] = greatest;
        }

        return statistics.ToJsonString();

        static void Put(JsonObject values, TableColumn column, JsonNode? value)
        {
            if (value is not null && !column.IsNested)
                values[column.Name] = value;
        }
    }

    /// <summary>Tells readers that the bounds and the counts of nulls may come from deleted rows.</summary>
    public static string? WithWideBounds(string? statistics)
    {
        if (Parse(statistics) is not { ValueKind: JsonValueKind.Object } root)
            return statistics;

        var wide = JsonObject.Create(root)!;
        wide["tightBounds"] = false;
        return wide.ToJsonString();
    }

    public static long? RowsOf(string? statistics) => CountOf(Member(Parse(statistics), "numRecords"));

    public static ColumnRange RangeOf(string? statistics, TableColumn column)
    {
        var (root, name) = (column.IsNested ? default : Parse(statistics), column.StoredName ?? column.Name);
        return new(
            Trusted(column, Member(Member(root, "minValues"), name), isUpper: false),
            Trusted(column, Member(Member(root, "maxValues"), name), isUpper: true),
            CountOf(Member(Member(root, "nullCount"), name)));
    }

    private static JsonNode? Written(TableColumn column, object? bound, bool isUpper) => bound switch
    {
        bool flag => flag,
        long integer => integer,
        double number when double.IsFinite(number) => number,
        decimal number => number,
        string text => text.Length <= Prefix ? text : Shortened(text, isUpper),
        DateOnly day => day.ToString("O", CultureInfo.InvariantCulture),
        DateTime time => Written(time, isUpper) + (column.Type == "timestamp" ? "Z" : ""),
        _ => (JsonNode?)null,
    };

    /// <summary>The format has milliseconds. Only the last millisecond of the year 9999 cannot be rounded up.</summary>
    private static string Written(DateTime time, bool isUpper) =>
        Moved(time, isUpper ? Millisecond - 1 : 0)?.ToString("yyyy-MM-dd'T'HH:mm:ss.fff", CultureInfo.InvariantCulture)
            ?? "9999-12-31T23:59:59.999999";

    private static string? Shortened(string text, bool isUpper)
    {
        if (!isUpper)
            return text[..(char.IsLowSurrogate(text[Prefix]) ? Prefix - 1 : Prefix)];

        var last = text.AsSpan(0, Prefix).LastIndexOfAnyInRange('\0', '\uD7FE');
        return last >= 0 ? $"{text[..last]}{(char)(text[last] + 1)}" : text[0] == '\uDBFF' ? null : "\U0010FFFF";
    }

    /// <summary>Returns a safe bound. Other writers truncate strings and times, ignore NaN, and pass decimals through doubles.</summary>
    private static object? Trusted(TableColumn column, JsonElement bound, bool isUpper)
    {
        if (TextOf(bound) is not { } text)
            return null;

        var outward = isUpper ? 1 : -1;
        if (TableTypes.AsDecimal(column.Type) is not null)
        {
            // deltalake saturates the bounds of decimals without places at the limits of a 64-bit integer.
            return TableValues.Parse("double", text) is double number and > -9e18 and < 9e18
                ? (decimal)(number + (outward * ((Math.Abs(number) * 1e-13) + 1e-20)))
                : null;
        }

        return TableValues.Parse(column.Type, text) switch
        {
            double or string { Length: >= Prefix } when isUpper => null,
            DateTime time => Moved(time, outward * Millisecond),
            var value => value,
        };
    }

    private static DateTime? Moved(DateTime time, long ticks) =>
        time.Ticks + ticks >= 0 && time.Ticks + ticks <= DateTime.MaxValue.Ticks ? time.AddTicks(ticks) : null;

    private static string? TextOf(JsonElement value)
    {
        try
        {
            return value.ValueKind is JsonValueKind.String or JsonValueKind.Number or JsonValueKind.True or JsonValueKind.False
                ? value.ToString()
                : null;
        }
        catch (InvalidOperationException)
        {
            // The writer truncated a string within a surrogate pair.
            return null;
        }
    }

    private static JsonElement Parse(string? statistics)
    {
        try
        {
            return string.IsNullOrEmpty(statistics) ? default : JsonElement.Parse(statistics);
        }
        catch (JsonException)
        {
            // Statistics are optional. A file without them is always read.
            return default;
        }
    }

    private static JsonElement Member(JsonElement parent, string name) =>
        parent.ValueKind == JsonValueKind.Object && parent.TryGetProperty(name, out var member) ? member : default;

    private static long? CountOf(JsonElement value)
    {
        if (value.ValueKind != JsonValueKind.Number)
            return null;
        return value.TryGetInt64(out var count) && count >= 0 ? count : null;
    }
}
