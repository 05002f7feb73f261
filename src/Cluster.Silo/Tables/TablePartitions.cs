using System.Globalization;
using System.Text.RegularExpressions;
using Cluster.Formats;

namespace Cluster.Silo.Tables;

/// <summary>Partition values as the log holds them, and the paths of new data files.</summary>
internal static partial class TablePartitions
{
    /// <summary>Begins the name of a file that a stream wrote, and that a stream may therefore merge.</summary>
    public const string StreamStem = "epochs";

    public const string BatchStem = "part";

    /// <summary>File systems limit names. Readers take the value from the log, so a folder need not hold all of it.</summary>
    private const int LongestFolder = 120;

    /// <summary>Converts DuckDB's text of a value to the log's.</summary>
    public static string? Value(TableColumn column, string? text) => text is null || TableTypes.AsDecimal(column.Type) is not null
        ? text
        : Format(column, TableValues.Parse(column.Type, text) ?? throw new TableException(
            $"The partition column '{column.Name}' has the value {text}, which Delta Lake cannot hold. Replace it, or filter it out."));

    public static string? Format(TableColumn column, object? value) => value switch
    {
        null => null,
        "" => throw new TableException(
            $"The partition column '{column.Name}' has an empty string, which Delta Lake reads as null. Replace it by null or other text."),
        bool flag => flag ? "true" : "false",
        decimal number => number.ToString($"F{TableTypes.AsDecimal(column.Type)?.Scale}", CultureInfo.InvariantCulture),
        DateOnly day => day.ToString("O", CultureInfo.InvariantCulture),
        DateTime time => time.ToString(
            column.Type == "timestamp" ? "yyyy-MM-dd'T'HH:mm:ss.ffffff'Z'" : "yyyy-MM-dd HH:mm:ss.ffffff", CultureInfo.InvariantCulture),
        _ => Convert.ToString(value, CultureInfo.InvariantCulture),
    };

    /// <summary>A path that no other writer uses.</summary>
    public static string NewPath(TableSchema schema, IReadOnlyDictionary<string, string?> values, string stem = BatchStem) =>
        string.Concat(schema.PartitionColumns.Select(name => $"{Escape(name)}={Escape(values[name] ?? "__HIVE_DEFAULT_PARTITION__")}/"))
            + $"{stem}-{Guid.NewGuid():N}.parquet";

    /// <summary>The stem of a path that <see cref="NewPath"/> made, or null.</summary>
    public static string? StemOf(string path) => OwnPath().Match(path) is { Success: true } match ? match.Groups[1].Value : null;

    /// <summary>A text that is equal for equal lists of partition values.</summary>
    public static string KeyOf(IEnumerable<string?> values) => string.Concat(values.Select(value => $"{value?.Length}:{value}"));

    private static string Escape(string text)
    {
        var escaped = Uri.EscapeDataString(text);
        return escaped.Length <= LongestFolder ? escaped : Escape(text[..(text.Length / 2)]);
    }

    [GeneratedRegex($@"^(?:[^/=]*=[^/]*/)*({BatchStem}|{StreamStem})-[0-9a-f]{{32}}\.parquet$")]
    private static partial Regex OwnPath();
}
