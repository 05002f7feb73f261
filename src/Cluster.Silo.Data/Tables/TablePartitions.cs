using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using Cluster.Formats;
using Cluster.Shared;
using Cluster.Silo.Stores;

namespace Cluster.Silo.Tables;

/// <summary>Partition values as the log holds them, and the paths of new data files.</summary>
internal static partial class TablePartitions
{
    /// <summary>The name prefix of files that a stream wrote, and that a stream may therefore merge.</summary>
    public const string StreamStem = "epochs";

    public const string BatchStem = "part";

    /// <summary>The file system limit. A value cannot be truncated to fit, because Polars reads it from the folder name.</summary>
    private const int MaxFolderLength = 255;

    private const string Null = "__HIVE_DEFAULT_PARTITION__";

    /// <summary>Converts a value from DuckDB's text format to the log's.</summary>
    public static string? Value(TableColumn column, string? text) => text is null || TableTypes.AsDecimal(column.Type) is not null
        ? text
        : Format(column, TableValues.Parse(column.Type, text) ?? throw new TableException(
            $"The partition column '{column.Name}' has the value {text}, which Delta Lake cannot hold. Replace it, or filter it out."));

    public static string? Format(TableColumn column, object? value) => value switch
    {
        null => null,
        "" or Null => throw new TableException(
            $"The partition column '{column.Name}' has {(value is "" ? "an empty string" : Null)}, which Delta Lake reads as null. "
            + "Replace it by null or other text."),
        string text when Encoding.UTF8.GetByteCount(EscapeName(column.Name)) + EscapeValue(text).Length >= MaxFolderLength =>
            throw new TableException(
                $"A value of the partition column '{column.Name}' is too long for a folder name, which has at most {MaxFolderLength} "
                + "characters after percent-encoding. Shorten it, or partition by another column."),
        bool flag => flag ? "true" : "false",
        decimal number => number.ToString($"F{TableTypes.AsDecimal(column.Type)?.Scale}", CultureInfo.InvariantCulture),
        DateOnly day => day.ToString("O", CultureInfo.InvariantCulture),
        DateTime time => time.ToString(
            column.Type == "timestamp" ? "yyyy-MM-dd'T'HH:mm:ss.ffffff'Z'" : "yyyy-MM-dd HH:mm:ss.ffffff", CultureInfo.InvariantCulture),
        _ => Convert.ToString(value, CultureInfo.InvariantCulture),
    };

    /// <summary>A path below a table's root that no other writer uses.</summary>
    public static string NewPath(
        FileStore store, string root, IReadOnlyList<string> columns, IReadOnlyDictionary<string, string?> values, string stem = BatchStem,
        string? tag = null)
    {
        // On Windows and macOS, the files of 'paris' would land in the folder of 'Paris', and other readers would get that value.
        var folder = Folder(EscapeValue);
        if (folder.Length > 0 && !store.Driver.TryClaimFolder(root + folder))
            folder = Folder(text => text == Null ? text : string.Concat(Encoding.UTF8.GetBytes(text).Select(code => $"%{code:X2}")));

        return $"{folder}{stem}-{tag ?? NewTag()}{NewTag()}.parquet";

        string Folder(Func<string, string> escape) =>
            string.Concat(columns.Select(name => $"{WindowsNames.Escape($"{EscapeName(name)}={escape(values[name] ?? Null)}")}/"));
    }

    /// <summary>Half of a file's random name. A write that gives all its files the same first half can find them in a listing.</summary>
    public static string NewTag() => RandomNumberGenerator.GetHexString(16, lowercase: true);

    public static bool HasTag(string path, string tag) => Path.GetFileName(path).StartsWith($"{BatchStem}-{tag}", StringComparison.Ordinal);

    /// <summary>The stem of a path that <see cref="NewPath"/> made, or null.</summary>
    public static string? StemOf(string path) => OwnPath().Match(path) is { Success: true } match ? match.Groups[1].Value : null;

    /// <summary>Returns a string key that identifies a list of partition values.</summary>
    public static string KeyOf(IEnumerable<string?> values) => string.Concat(values.Select(value => $"{value?.Length}:{value}"));

    /// <summary>Azure and Windows drop a dot at the end of a folder's name. The log would then differ from the listing.</summary>
    private static string EscapeValue(string text) =>
        text.EndsWith('.') ? $"{Uri.EscapeDataString(text[..^1])}%2E" : Uri.EscapeDataString(text);

    /// <summary>Escapes only characters that are unsafe in a path, because Polars does not decode column names.</summary>
    private static string EscapeName(string name) => Reserved().Replace(name, match => Uri.EscapeDataString(match.Value));

    [GeneratedRegex("""[/\\=%:*?"<>|#\p{Cc}]""")]
    private static partial Regex Reserved();

    [GeneratedRegex($@"^(?:[^/=]*=[^/]*/)*({BatchStem}|{StreamStem})-[0-9a-f]{{32}}\.parquet$")]
    private static partial Regex OwnPath();
}
