using Cluster.Data;
using Cluster.Data.Pipelines;
using Cluster.Formats;
using nietras.SeparatedValues;

namespace Cluster.Silo.Files.Records;

/// <summary>Maps a record's properties to the columns of a CSV file.</summary>
/// <param name="Separator">The field separator.</param>
/// <param name="Columns">For each property its column; -1 for one that a folder of the path gives, or that is optional.</param>
/// <param name="Titles">The column headers, or the first row of a file without a header.</param>
/// <param name="Skipped">The number of rows before the first record: the header and any rows above it.</param>
internal sealed record CsvLayout(char Separator, int[] Columns, string[] Titles, int Skipped)
{
    private const int MaxRowsAbove = 20;

    /// <summary>The minimum number of fields in a row. Some programs end only the header with a separator.</summary>
    public int MinFields { get; } = Math.Max(Array.FindLastIndex(Titles, title => title.Length > 0), Columns.Max()) + 1;

    /// <summary>Detects a file's layout from its first rows.</summary>
    /// <param name="text">The beginning of the file.</param>
    /// <param name="options">The user's options.</param>
    /// <param name="members">The properties.</param>
    /// <param name="inFolders">For each property, whether a folder of the path gives it if the file does not.</param>
    /// <exception cref="CsvValueException">A property has no column, or two that match equally well.</exception>
    public static CsvLayout Find(ArraySegment<byte> text, CsvOptions options, BoundMember[] members, bool[] inFolders)
    {
        CsvLayout? best = null;
        var (most, mayLack) = (0, Array.ConvertAll(members, member => options.HasTitles && member.IsOptional));
        (int Matches, string[] Values) nearest = (-1, []);
        foreach (var separator in options.Separator?.ToString() ?? CsvDetection.Separators)
        {
            using var reader = Open(text, separator);
            for (var row = 0; row < MaxRowsAbove && reader.MoveNext(); row++)
            {
                var values = ValuesOf(reader.Current);
                if (!options.HasTitles && values is [var hint] && hint.StartsWith("sep=", StringComparison.OrdinalIgnoreCase))
                    continue;

                var columns = options.HasTitles
                    ? Array.ConvertAll(members, member => ColumnNames.Find(member.NameIn(values), values, out _))
                    : InOrder(values.Length, inFolders);
                var matches = columns.Count(column => column >= 0);
                var lacking = columns.Index().Where(column => column.Item < 0 && !inFolders[column.Index]).ToList();
                var fits = lacking.Count == 0 || (matches > 0 && lacking.TrueForAll(column => mayLack[column.Index]));
                if (fits && (matches, values.Length).CompareTo((most, best?.Titles.Length ?? 0)) > 0)
                    (best, most) = (new CsvLayout(separator, columns, values, options.HasTitles ? row + 1 : row), matches);

                nearest = (matches, values.Length).CompareTo((nearest.Matches, nearest.Values.Length)) > 0 ? (matches, values) : nearest;

                // A title may have the name of one property, with the header below it.
                var mayBeTitle = matches == 1 && lacking.Count > 0;
                if (!options.HasTitles || (fits && !mayBeTitle))
                    break;
            }
        }

        if (!options.HasTitles)
        {
            return best ?? throw new CsvValueException(
                0, $"its first row has {nearest.Values.Length} values, and the record {members.Length} properties.");
        }

        var missing = members.Where((member, i) => !inFolders[i] && (!mayLack[i] || nearest.Matches <= 0))
            .Select(member => member.NameIn(nearest.Values)).Where(name => ColumnNames.Find(name, nearest.Values, out _) < 0);
        return best?.Unambiguous(members) ?? throw new CsvValueException(
            0,
            $"none of its first rows has a header for {string.Join(", ", missing)}. The headers are: {string.Join(", ", nearest.Values)}. "
            + "Name the properties after them, or set HasTitles to false if there are none.");
    }

    /// <summary>A reader whose fields keep their quotes and spaces: see <see cref="CsvField"/>.</summary>
    public static SepReader Open(ArraySegment<byte> text, char separator) => Sep.New(separator)
        .Reader(options => options with { HasHeader = false, DisableColCountCheck = true })
        .From(new MemoryStream(text.Array!, text.Offset, text.Count));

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

    private static string[] ValuesOf(SepReader.Row row)
    {
        var values = new string[row.ColCount];
        for (var i = 0; i < values.Length; i++)
            values[i] = new CsvField(row[i].Span).Text.ToString();

        return values;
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
