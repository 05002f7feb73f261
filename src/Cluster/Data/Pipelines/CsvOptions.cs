using System.Text.Json.Serialization;

namespace Cluster.Data;

/// <summary>Describes the format of CSV files. Options that are not set are detected from the files.</summary>
public sealed record CsvOptions
{
    /// <summary>Gets the encoding of the files. See <see cref="JobOptions.Encoding"/>.</summary>
    public string? Encoding { get; init; }

    /// <summary>Gets the field separator, or null (the default) to detect it among comma, semicolon, tab and <c>|</c>.</summary>
    public char? Separator { get; init; }

    /// <summary>
    /// Gets whether the files have a header row. If true (the default), properties are matched to columns by name, ignoring case, spaces
    /// and underscores, and lines above the header are skipped. If false, the columns must be in the order of the properties.
    /// </summary>
    [JsonIgnore]
    public bool HasHeader { get => HasTitles; init => HasTitles = value; }

    /// <summary>Gets <see cref="HasHeader"/>, by the name under which streams store it.</summary>
    public bool HasTitles { get; init; } = true;

    /// <summary>
    /// Gets whether numbers are written as 1.234,5 (true) or 1,234.5 (false). If not set, an ambiguous number is read like the other
    /// numbers in its file, and the job fails if they do not settle the question.
    /// </summary>
    public bool? DecimalComma { get; init; }

    /// <summary>
    /// Gets whether values may contain line breaks. If true, each file is read whole by one silo. A file that has such a value in its first
    /// MiB is read this way regardless.
    /// </summary>
    public bool HasLineBreaks { get; init; }

    // A stored stream identifies its sources by their JSON, so the options below must be omitted unless they are set.

    /// <summary>
    /// Gets whether 01/02/2024 means February 1 (true) or January 2 (false). If not set, an ambiguous date is read like the other dates in
    /// its file, and the job fails if they do not settle the question.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? DayFirst { get; init; }

    /// <summary>
    /// Gets the name of the sheet to read from Excel workbooks, or null (the default) for the only visible sheet with data.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Sheet { get; init; }

    /// <summary>
    /// Gets whether quotes enclose values (true) or are ordinary characters (false). If not set, they enclose values, and the job fails
    /// where a quoted value takes in lines that look like complete rows.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? Quoting { get; init; }
}
