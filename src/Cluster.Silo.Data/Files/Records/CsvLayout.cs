using Cluster.Data;
using Cluster.Data.Pipelines;
using Cluster.Formats;
using nietras.SeparatedValues;

namespace Cluster.Silo.Files.Records;

/// <summary>Maps a record's properties to the columns of a CSV file.</summary>
/// <param name="Columns">For each property its column; -1 for one that a folder of the path gives, or that is optional.</param>
/// <param name="Dialect">The separator, the quoting and the header.</param>
/// <param name="Start">Where the records begin, below the header and any rows above it.</param>
internal sealed record CsvLayout(int[] Columns, CsvDialect Dialect, CsvStart Start)
{
    private const int MaxRowsAbove = 20;

    /// <summary>The column in which to look for a repeated header first; none if it could be data.</summary>
    private readonly int _lastNamed = Dialect.HasHeader && RepeatedHeader.IsUnlikeData(Dialect.Names)
        ? Array.FindLastIndex(Dialect.Names, title => title.Length > 0)
        : int.MaxValue;

    public char Separator { get; } = (char)Dialect.Separator;

    /// <summary>The column headers, or the first row of a file without a header.</summary>
    public string[] Titles { get; } = Dialect.Names;

    /// <summary>The minimum number of fields in a row. Some programs end only the header with a separator.</summary>
    public int MinFields { get; } = Math.Max(Array.FindLastIndex(Dialect.Names, title => title.Length > 0), Columns.Max()) + 1;

    /// <summary>Detects a file's layout from its first rows.</summary>
    /// <param name="text">The beginning of the file.</param>
    /// <param name="options">The user's options.</param>
    /// <param name="members">The properties.</param>
    /// <param name="inFolders">For each property, whether a folder of the path gives it if the file does not.</param>
    /// <exception cref="CsvValueException">A property has no column, or two that match equally well.</exception>
    public static CsvLayout Find(ArraySegment<byte> text, CsvOptions options, BoundMember[] members, bool[] inFolders)
    {
        CsvLayout? best = null;
        var syntax = new CsvSettings { Quoting = options.Quoting }.Syntax;
        var (most, mayLack) = (0, Array.ConvertAll(members, member => options.HasHeader && member.IsOptional));
        (int Matches, string[] Values) nearest = (-1, []);
        foreach (var separator in options.Separator?.ToString() ?? CsvDetection.Separators)
        {
            var (dialect, start) = (new CsvDialect((byte)separator, options.HasHeader, []) { Syntax = syntax }, new CsvStart(0, 1));
            var rows = new CsvTokenizer(CsvQuotes.StreamOf(text), dialect.Separator, syntax: syntax) { IsLenient = true };
            for (var row = 0; row < MaxRowsAbove && rows.Read(); row++)
            {
                string[] values = [.. Enumerable.Range(0, rows.Count).Select(rows.Text)];
                var isHint = !options.HasHeader && values is [var hint] && hint.StartsWith("sep=", StringComparison.OrdinalIgnoreCase);
                start = isHint || options.HasHeader ? new(rows.End, rows.NextLine) : start;
                if (isHint)
                    continue;

                var columns = options.HasHeader
                    ? Array.ConvertAll(members, member => ColumnNames.Find(member.NameIn(values), values, out _))
                    : InOrder(values.Length, inFolders);
                var matches = columns.Count(column => column >= 0);
                var lacking = columns.Index().Where(column => column.Item < 0 && !inFolders[column.Index]).ToList();
                var fits = lacking.Count == 0 || (matches > 0 && lacking.TrueForAll(column => mayLack[column.Index]));
                if (fits && (matches, values.Length).CompareTo((most, best?.Titles.Length ?? 0)) > 0)
                    (best, most) = (new CsvLayout(columns, dialect with { Names = values }, start), matches);

                nearest = (matches, values.Length).CompareTo((nearest.Matches, nearest.Values.Length)) > 0 ? (matches, values) : nearest;

                // A title may have the name of one property, with the header below it.
                var mayBeTitle = matches == 1 && lacking.Count > 0;
                if (!options.HasHeader || (fits && !mayBeTitle))
                    break;
            }
        }

        if (!options.HasHeader)
        {
            return best ?? throw new CsvValueException(
                0, $"its first row has {nearest.Values.Length} values, and the record {members.Length} properties.");
        }

        var missing = members.Where((member, i) => !inFolders[i] && (!mayLack[i] || nearest.Matches <= 0))
            .Select(member => member.NameIn(nearest.Values)).Where(name => ColumnNames.Find(name, nearest.Values, out _) < 0);
        return best?.Unambiguous(members) ?? throw new CsvValueException(
            0,
            $"none of its first rows has a header for {string.Join(", ", missing)}. The headers are: {string.Join(", ", nearest.Values)}. "
            + "Name the properties after them, or set HasHeader to false if there are none.");
    }

    /// <summary>A reader whose fields keep their quotes and spaces: see <see cref="CsvField"/>.</summary>
    public static SepReader Open(ArraySegment<byte> text, char separator) => Sep.New(separator)
        .Reader(options => options with { HasHeader = false, DisableColCountCheck = true })
        .From(CsvQuotes.StreamOf(text));

    /// <summary>Whether a row has a field for each column, and only empty ones beyond.</summary>
    public bool Fits(SepReader.Row row)
    {
        for (var extra = Titles.Length; extra < row.ColCount; extra++)
        {
            if (!new CsvField(row[extra].Span).Text.IsWhiteSpace())
                return false;
        }

        return row.ColCount >= MinFields;
    }

    /// <summary>Whether a row repeats the header, as where two files were joined.</summary>
    public bool IsHeader(SepReader.Row row)
    {
        // The first character rules out nearly all rows.
        var field = _lastNamed < row.ColCount ? row[_lastNamed].Span : [];
        if ((field is ['"', .. var rest] ? rest : field) is not [var first, ..] || (first != Titles[_lastNamed][0] && first > '"'))
            return false;

        for (var column = _lastNamed; column >= 0; column--)
        {
            if (!RepeatedHeader.Is(new CsvField(row[column].Span).Text, Titles[column]))
                return false;
        }

        return true;
    }

    /// <summary>The columns in the order of the properties. Folders give values only if the row has too few.</summary>
    private static int[] InOrder(int fields, bool[] inFolders)
    {
        var next = 0;
        return Array.ConvertAll(inFolders, inFolder => IsFromFolder(inFolder) || next == fields ? -1 : next++);

        bool IsFromFolder(bool inFolder) => inFolder && fields < inFolders.Length;
    }

    private CsvLayout Unambiguous(BoundMember[] members)
    {
        foreach (var name in members.Select(member => member.NameIn(Titles)))
        {
            if (ColumnNames.Find(name, Titles, out var rival) is var column && rival >= 0)
                throw new CsvValueException(0, ColumnNames.Ambiguity(name, Titles[column], Titles[rival]));
        }

        return this;
    }
}

/// <summary>The value of a field: without the spaces around it, and without its quotes.</summary>
internal readonly ref struct CsvField
{
    public CsvField(ReadOnlySpan<char> raw)
    {
        raw = raw.Trim(' ');
        IsQuoted = raw is ['"', ..];
        if (!IsQuoted)
            Text = raw;
        else
            Text = raw[1..].IndexOf('"') == raw.Length - 2 && raw.Length > 1 ? raw[1..^1] : Unescape(raw);
    }

    public CsvField(string? text)
    {
        IsQuoted = text is not null;
        Text = text;
    }

    public ReadOnlySpan<char> Text { get; }

    /// <summary>Distinguishes an empty string from null.</summary>
    public bool IsQuoted { get; }

    /// <summary>After the opening quote, every second one belongs to the value.</summary>
    private static ReadOnlySpan<char> Unescape(ReadOnlySpan<char> raw)
    {
        var text = new char[raw.Length];
        var length = 0;
        var quotes = 0;
        foreach (var letter in raw[1..])
        {
            if (letter != '"' || ++quotes % 2 == 0)
                text[length++] = letter;
        }

        return text.AsSpan(0, length);
    }
}

/// <summary>Thrown when a value does not fit its property. The message is shown to the user.</summary>
internal sealed class CsvValueException(int member, string message) : Exception(message)
{
    public int Member { get; } = member;
}
