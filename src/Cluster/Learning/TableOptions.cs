namespace Cluster.Learning;

/// <summary>Describes the format of a table's files. Options that are not set are detected from the first rows.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.TableOptions")]
public sealed record TableOptions
{
    /// <summary>
    /// Gets the field separator, an ASCII character such as <c>;</c>. By default, it is detected among comma, semicolon, tab and <c>|</c>.
    /// </summary>
    [Id(0)]
    public char? Separator { get; init; }

    /// <summary>Gets the decimal separator, <c>.</c> or <c>,</c>.</summary>
    [Id(1)]
    public char? DecimalSign { get; init; }

    /// <summary>Gets whether the files have a header row. Columns without a header are named 1, 2, 3 and so on.</summary>
    [Id(2)]
    public bool? HasHeader { get; init; }

    /// <summary>
    /// Gets additional strings that mean a missing value. In text files, the empty field, NA, N/A, NaN, null, ? and others that pandas
    /// recognizes do so by default. None does so only among numbers and dates.
    /// </summary>
    [Id(3)]
    public IReadOnlyList<string> MissingValues { get; init; } = [];

    /// <summary>Gets the names of numeric columns to treat as categorical, such as postal codes.</summary>
    [Id(4)]
    public IReadOnlyList<string> Categories { get; init; } = [];

    /// <summary>
    /// Gets the encoding of files that have no byte order mark, such as <c>windows-1252</c>. The default is UTF-8. Invalid text is
    /// refused, unless the name ends in <c>-lossy</c>, as <c>utf-8-lossy</c> does.
    /// </summary>
    [Id(5)]
    public string? Encoding { get; init; }

    /// <summary>
    /// Gets whether 01/02/2024 means February 1 (true) or January 2 (false). Needed only if every date in the table is ambiguous.
    /// </summary>
    [Id(6)]
    public bool? DayFirst { get; init; }

    /// <summary>Gets the sheet to read from Excel workbooks. Needed if several visible sheets have data.</summary>
    [Id(7)]
    public string? Sheet { get; init; }

    /// <summary>
    /// Gets whether a column without one clear meaning, such as a word among numbers or ambiguous dates, is used as strings. By default,
    /// training fails unless you drop the column. A model that needs numbers in such a column always rejects it.
    /// </summary>
    [Id(15)]
    public bool UnclearAsStrings { get; init; }

    /// <summary>Gets the names of columns to treat as <see cref="TableColumn.IsFreeText">free text</see>, such as short titles.</summary>
    [Id(20)]
    public IReadOnlyList<string> Texts { get; init; } = [];

    /// <summary>Gets the default markers of missing values that are ordinary categories instead, such as NA for Namibia.</summary>
    [Id(21)]
    public IReadOnlyList<string> NotMissing { get; init; } = [];

    /// <summary>
    /// Gets whether quotes enclose values. If false, a quote is an ordinary character. By default they do, but the read fails if a quoted
    /// value takes in lines that look like complete rows.
    /// </summary>
    [Id(22)]
    public bool? Quoting { get; init; }

    internal void Validate()
    {
        if (NotMissing.Intersect(MissingValues).FirstOrDefault() is { } marker)
            throw new ArgumentException($"'{marker}' is declared both as missing and as not missing. Choose one.");

        if (Texts.Intersect(Categories).FirstOrDefault() is { } both)
            throw new ArgumentException($"Column '{both}' is declared both as text and as categories. Choose one.");

        if (Separator is { } separator && (!char.IsAscii(separator) || separator is '"' or '\n' or '\r'))
        {
            throw new ArgumentException(
                $"The separator '{separator}' is not an ASCII character that can separate fields. Give one such as ; or a tab.");
        }

        if (DecimalSign is not (null or '.' or ','))
            throw new ArgumentException($"The decimal sign '{DecimalSign}' is neither a point nor a comma.");
    }
}
