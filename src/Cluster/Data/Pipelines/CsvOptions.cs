using System.Text.Json.Serialization;

namespace Cluster.Data;

/// <summary>How CSV files were written. What is left out is found out from the files.</summary>
public sealed record CsvOptions
{
    /// <summary>See <see cref="JobOptions.Encoding"/>.</summary>
    public string? Encoding { get; init; }

    /// <summary>What separates values; null (the default) for whichever of comma, semicolon, TAB and <c>|</c> gives the columns.</summary>
    public char? Separator { get; init; }

    /// <summary>
    /// True (the default) when columns have titles: properties find theirs by name, whatever its case, spaces and underscores, and lines above the titles are passed over.
    /// False when the columns come in the order of the properties.
    /// </summary>
    public bool HasTitles { get; init; } = true;

    /// <summary>
    /// Whether numbers are written as in 1.234,5 (true) or as in 1,234.5 (false). When it is left out, a number that may be read both ways
    /// follows the other numbers of its file, and fails the job if they do not tell.
    /// </summary>
    public bool? DecimalComma { get; init; }

    /// <summary>
    /// True when values may have line breaks in them; each file is then read by one silo as a whole. Files that show it in their first mebibyte are read so anyway.
    /// </summary>
    public bool HasLineBreaks { get; init; }

    // A stored stream knows its sources by their JSON, so the options below must not show there unless they are set.

    /// <summary>
    /// Whether 01/02/2024 is the first of February (true) or the second of January (false). When it is left out, such a date follows the
    /// other dates of its file, and fails the job if they do not tell.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? DayFirst { get; init; }

    /// <summary>The name of the sheet to read in Excel workbooks; null (the default) for the first visible one with data.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Sheet { get; init; }
}
