using Cluster.Data;
using Cluster.Formats;
using nietras.SeparatedValues;

namespace Cluster.Silo.Files.Records;

/// <summary>Maps a record's properties to the columns of a CSV file.</summary>
/// <param name="Separator">The field separator.</param>
/// <param name="Columns">For each property its column; -1 for one that a folder of the path gives.</param>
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
    /// <param name="names">The names of the properties.</param>
    /// <param name="inFolders">For each property, whether a folder of the path gives it if the file does not.</param>
    /// <exception cref="CsvValueException">A property has no column, or two that match equally well.</exception>
    public static CsvLayout Find(ArraySegment<byte> text, CsvOptions options, string[] names, bool[] inFolders)
    {
        CsvLayout? best = null;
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
                    ? Array.ConvertAll(names, name => ColumnNames.Find(name, values, out _))
                    : InOrder(values.Length, inFolders);
                var isComplete = columns.Index().All(column => column.Item >= 0 || inFolders[column.Index]);
                if (isComplete && values.Length > (best?.Titles.Length ?? 0))
                    best = new CsvLayout(separator, columns, values, options.HasTitles ? row + 1 : row);

                var matches = columns.Count(column => column >= 0);
                nearest = (matches, values.Length).CompareTo((nearest.Matches, nearest.Values.Length)) > 0 ? (matches, values) : nearest;
                if (!options.HasTitles || ReferenceEquals(best?.Titles, values))
                    break;
            }
        }

        if (!options.HasTitles)
        {
            return best ?? throw new CsvValueException(
                0, $"its first row has {nearest.Values.Length} values, and the record {names.Length} properties.");
        }

        var missing = names.Where((name, member) => !inFolders[member] && ColumnNames.Find(name, nearest.Values, out _) < 0);
        return best?.Unambiguous(names) ?? throw new CsvValueException(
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

    private CsvLayout Unambiguous(string[] names)
    {
        foreach (var name in names)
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
