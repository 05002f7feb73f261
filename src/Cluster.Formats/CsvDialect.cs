using System.Text;

namespace Cluster.Formats;

/// <summary>How the files of a table are written.</summary>
/// <param name="Separator">The field separator.</param>
/// <param name="HasHeader">Whether a row with the names of the columns comes first.</param>
/// <param name="Names">The names of the columns; those of a table without a header are 1, 2, 3 and so on.</param>
internal sealed record CsvDialect(byte Separator, bool HasHeader, string[] Names)
{
    /// <summary>A warning about a guess in an edge list, or null.</summary>
    public string? Warning { get; init; }

    public RowSyntax Syntax { get; init; }

    /// <summary>Whether the header of an edge list is a comment, and therefore cannot be an edge.</summary>
    public bool HasCommentHeader { get; init; }

    /// <summary>The graph properties that an edge list declares, if any.</summary>
    public GraphHeader? Graph { get; init; }

    /// <inheritdoc cref="CsvSettings.IsEdgeList"/>
    public bool IsEdgeList { get; init; }

    /// <summary>Whether the text was made from records, as from JSON, so that no row is a header or totals.</summary>
    public bool HasOnlyData { get; init; }

    /// <summary>The lines of the rows of totals that are known, in ascending order.</summary>
    public long[] TotalsLines { get; init; } = [];

    /// <summary>Reads the rows of data, without repeated headers and without those in <see cref="TotalsLines"/>.</summary>
    /// <param name="text">The text, positioned at the start of a row below the header.</param>
    /// <param name="firstLine">The line of that row.</param>
    /// <param name="path">The file, for errors.</param>
    /// <param name="isLenient">See <see cref="CsvTokenizer.IsLenient"/>.</param>
    public CsvTokenizer Rows(Stream text, long firstLine, string path, bool isLenient = false)
    {
        var mayRepeat = HasHeader && !HasOnlyData && RepeatedHeader.IsUnlikeData(Names);

        // The last name is compared first, because a byte-order mark may precede the first one.
        var column = mayRepeat ? Array.FindLastIndex(Names, name => name.Length > 0) : int.MaxValue;
        var name = column < Names.Length ? Encoding.UTF8.GetBytes(Names[column]) : [];
        return new(text, Separator, firstLine, path, Syntax)
        {
            IsLenient = isLenient,
            Skips = row => (column < row.Count && row[column].SequenceEqual(name) && IsHeader(row))
                || (TotalsLines.Length > 0 && Array.BinarySearch(TotalsLines, row.Line) >= 0),
        };
    }

    /// <summary>Whether a row repeats the header.</summary>
    public bool IsHeader(CsvTokenizer row) =>
        Names.Index().All(name => RepeatedHeader.Is(name.Index < row.Count ? row.Text(name.Index) : "", name.Item));
}

/// <summary>The user's options for a table's files. Null options are detected.</summary>
/// <param name="Separator">The field separator.</param>
/// <param name="DecimalComma">Whether numbers have a decimal comma.</param>
/// <param name="HasHeader">Whether a row with the names of the columns comes first.</param>
/// <param name="Missing">Additional markers for a missing value.</param>
/// <param name="Categories">The names of columns whose numbers are categories.</param>
internal sealed record CsvSettings(
    byte? Separator = null, bool? DecimalComma = null, bool? HasHeader = null, string[]? Missing = null, string[]? Categories = null)
{
    /// <summary>The one marker of pandas that is more often a category, as in "no pool".</summary>
    public const string None = "None";

    // The markers of pandas, plus the question mark of the UCI repository.
    private static readonly string[] Usual =
    [
        "", "#N/A", "#N/A N/A", "#NA", "#DIV/0!", "-1.#IND", "-1.#QNAN", "-NaN", "-nan", "1.#IND", "1.#QNAN", "<NA>",
        "N/A", "NA", "NULL", "NaN", None, "n/a", "nan", "null", "?",
    ];

    private readonly byte[][] _missing = [.. Usual.Concat(Missing ?? []).Where(text => text.Length > 0).Select(Encoding.UTF8.GetBytes)];

    /// <summary>Whether the day comes before the month in dates like 01/02/2024.</summary>
    public bool? DayFirst { get; init; }

    /// <summary>Whether quotes enclose values. By default they do, unless they would swallow rows, which is refused.</summary>
    public bool? Quoting { get; init; }

    /// <summary>The syntax that <see cref="Quoting"/> asks for.</summary>
    public RowSyntax Syntax => Quoting switch { true => RowSyntax.TrustedQuotes, false => RowSyntax.NoQuotes, null => RowSyntax.None };

    /// <summary>Whether the reader takes a table of numbers that are aligned with spaces.</summary>
    public bool ReadsAlignedNumbers { get; init; }

    /// <summary>The columns that hold free text, whatever they look like.</summary>
    public string[] Texts { get; init; } = [];

    /// <summary>The usual markers that are ordinary values in a column of strings.</summary>
    public string[] NotMissing { get; init; } = [];

    /// <summary>Whether an ambiguous column is read as text instead of causing an error.</summary>
    public bool UnclearAsStrings { get; init; }

    /// <summary>Whether the rows are edges. Graph tools separate with spaces, and write comments instead of titles.</summary>
    public bool IsEdgeList { get; init; }

    /// <summary>Whether a field is missing in a column of strings.</summary>
    public bool IsMissingCategory(ReadOnlySpan<byte> field) => field.IsEmpty || (IsMissing(field) && !IsKept(field));

    /// <summary>Whether a field is empty or a usual or declared marker. Numbers have more markers: <see cref="MissingValues"/>.</summary>
    public bool IsMissing(ReadOnlySpan<byte> field)
    {
        if (field.IsEmpty)
            return true;
        // Check the last byte first. It rules out most fields, and no default marker ends in a digit.
        var last = field[^1];
        if (char.IsAsciiDigit((char)last) && _missing.Length < Usual.Length)
            return false;
        foreach (var missing in _missing)
        {
            if (missing[^1] == last && field.SequenceEqual(missing))
                return true;
        }
        return false;
    }

    private bool IsKept(ReadOnlySpan<byte> marker)
    {
        foreach (var kept in NotMissing)
        {
            if (Ascii.Equals(marker, kept))
                return true;
        }
        return Ascii.Equals(marker, None) && Missing?.Contains(None) != true;
    }
}
