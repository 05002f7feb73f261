using System.Globalization;
using System.Text;

namespace Cluster.Formats;

/// <summary>Detects a file's CSV dialect from its first rows.</summary>
internal static partial class CsvDetection
{
    public const int SampleBytes = 1 << 18;

    /// <summary>The separators that readers try.</summary>
    public const string Separators = ",;\t|";

    private const int SampleRows = 1000;

    /// <summary>A first field with this many words is a title, not the name of a column.</summary>
    private const int TitleWords = 3;

    /// <summary>Returns the dialect and the start of the data rows.</summary>
    /// <param name="sample">The first bytes of the text, at most <see cref="SampleBytes"/>.</param>
    /// <param name="settings">The user's options.</param>
    /// <param name="path">The file, for errors.</param>
    /// <exception cref="TableException">The text is not a table.</exception>
    public static (CsvDialect Dialect, CsvStart Start) Detect(ReadOnlySpan<byte> sample, CsvSettings settings, string path)
    {
        var (skipped, declared) = DeclaredSeparator(sample);
        var text = sample[skipped..].ToArray();
        var isCut = sample.Length >= SampleBytes;
        var firstLine = skipped > 0 ? 2 : 1;
        var separators = (settings.Separator ?? declared) is { } given ? [given] : Encoding.ASCII.GetBytes(Separators);
        var (dialect, rows) = settings.IsEdgeList
            ? ReadEdges(text, ReadBy, separators, settings, path)
            : separators.Select(candidate => (new CsvDialect(candidate, false, []), Rows: ReadBy(candidate, RowSyntax.None)))
                .MaxBy(read => Clarity(read.Rows, settings));
        if (rows.Count == 0)
        {
            throw new TableException(isCut
                ? $"{path} has no row that ends within its first {SampleBytes >> 10} KiB. Check its line ends."
                : $"{path} is empty: it has no rows.");
        }

        var mayBeAligned = settings is { ReadsAlignedNumbers: true, IsEdgeList: false } && separators.Length > 1 && Width(rows) == 1;
        if (mayBeAligned && ReadBy((byte)' ', RowSyntax.Blanks) is var words && AreAlignedNumbers(words, rows))
            (dialect, rows) = (new CsvDialect((byte)' ', false, []) { Syntax = RowSyntax.Blanks }, words);

        var width = TableWidth(rows);
        // A title above the table fills only a field or two. A header's first field may be empty.
        var first = width == 0 ? -1 : rows.FindIndex(row =>
            row.Fields.Length >= width && row.Fields[1..width].Append(row.Fields[width - 1]).Count(field => field.Length > 0) > width / 2);
        if (first < 0)
        {
            throw new TableException(
                $"{path} is not a table: no row has a value in most of its {width} columns. "
                + $"Give the separator if it is not {Name(dialect.Separator)}.");
        }

        // A header or first row whose last field is empty looks like a title, but no header follows it.
        if (first > 0 && FillsAllButLast(rows[first - 1].Fields, width)
            && !HasHeader(rows[first].Fields, rows[Math.Min(first + 1, rows.Count - 1)..], settings))
        {
            first--;
        }

        if (first > 0 && MayNotBeTitle(rows[first - 1], rows[first..], width, settings))
        {
            first--;
            if (width == 2 && settings.HasHeader is null)
                throw UnclearHeader(rows[first], path, "a title, or the first row of the table. Remove a title, or say");
        }

        var data = rows[(first + 1)..];
        var hasHeader = settings.HasHeader ?? HasHeader(rows[first].Fields, data, settings);
        if (!hasHeader && settings is { HasHeader: null, IsEdgeList: false }
            && NumberedHeader.IsPossible(rows[first].Fields[..width], data.ConvertAll(row => row.Fields)))
        {
            throw UnclearHeader(rows[first], path, "data, or a header of numbers. Say");
        }

        // Keep a named column even if most rows end before it.
        if (hasHeader)
            width = Math.Max(width, Array.FindLastIndex(rows[first].Fields, field => field.Length > 0) + 1);
        else
            first = FirstOfData(rows, first, width);
        if (!hasHeader || data.Count == 0)
            ThrowIfBelowShorterHeader(rows, first, width, path);
        // An apparent title may be a lone vertex, or an edge without attributes.
        if (settings.IsEdgeList && !hasHeader)
            first = 0;
        var start = hasHeader ? rows[first].Next : rows[first].Start;
        var names = hasHeader
            ? Names(rows[first].Fields, width)
            : [.. Enumerable.Range(1, width).Select(number => number.ToString(CultureInfo.InvariantCulture))];
        dialect = dialect with
        {
            HasHeader = hasHeader,
            Names = names,
            Syntax = dialect.Syntax | settings.Syntax,
            IsEdgeList = settings.IsEdgeList,
        };
        return (dialect, start with { Offset = start.Offset + skipped });

        List<Row> ReadBy(byte separator, RowSyntax syntax) => Read(text, separator, firstLine, isCut, syntax | settings.Syntax);
    }

    /// <summary>The display name of a separator.</summary>
    public static string Name(byte separator) => separator == '\t' ? "tab" : $"'{(char)separator}'";

    private static TableException UnclearHeader(Row row, string path, string choice) =>
        new($"Line {row.Start.Line} of {path} may be {choice} whether this line is the header.") { Option = ReadOption.Header };

    // Phone numbers and 1 234 567 have spaces too, but neither padding nor decimal points.
    private static bool AreAlignedNumbers(List<Row> words, List<Row> lines) =>
        words.Count > 1 && words.TrueForAll(row => row.Fields.Length == words[0].Fields.Length && row.Fields.Length > 1)
        && words.Skip(1).All(row => row.Fields.All(field => NumberText.IsNumber(field) || MissingValues.Contains(field)))
        && lines.Skip(1).Select(line => line.Fields[0])
            .Any(line => line.AsSpan().IndexOf("  "u8) >= 0 || (line.Contains((byte)'.') && !NumberText.IsNumber(line)));

    // Excel reads a first line such as "sep=;".
    private static (int Length, byte? Separator) DeclaredSeparator(ReadOnlySpan<byte> text) =>
        text.StartsWith("sep="u8) && text.IndexOf((byte)'\n') is var end and >= 5 ? (end + 1, text[4]) : (0, null);

    private static List<Row> Read(byte[] text, byte separator, int firstLine, bool isCut, RowSyntax syntax)
    {
        var reader = new CsvTokenizer(new MemoryStream(text), separator, firstLine, syntax: syntax) { IsLenient = true };
        var rows = new List<Row>();
        while (rows.Count < SampleRows && reader.Read())
        {
            // The sample may end mid-row, even inside a quoted field whose lines would be mistaken for rows.
            var endsInQuotes = reader.OpenLine == reader.Line && rows.Count > 0;
            if (isCut && (reader.End == text.Length || endsInQuotes))
                break;
            var fields = new byte[reader.Count][];
            for (var i = 0; i < fields.Length; i++)
                fields[i] = reader[i].ToArray();
            rows.Add(new Row(fields, new CsvStart(reader.Start, reader.Line), new CsvStart(reader.End, reader.NextLine)));
        }
        return rows;
    }

    // The right separator gives rows of one width with clear values in their fields.
    private static double Clarity(List<Row> rows, CsvSettings settings)
    {
        var width = Width(rows);
        if (width < 2)
            return 0;
        var (clear, fields) = (0, 0);
        foreach (var row in rows)
        {
            foreach (var field in row.Fields)
            {
                fields++;
                if (settings.IsMissing(field) || NumberText.IsNumber(field))
                    clear++;
            }
        }
        return (double)rows.Count(row => row.Fields.Length == width) / rows.Count + (double)clear / fields + width * 1e-6;
    }

    // Some programs end every row with a separator.
    private static int TableWidth(List<Row> rows) =>
        Math.Min(Width(rows), rows.Max(row => Array.FindLastIndex(row.Fields, field => field.Length > 0) + 1));

    // The most frequent number of fields. The largest wins a tie.
    private static int Width(List<Row> rows) =>
        rows.Count == 0
            ? 0
            : rows.GroupBy(row => row.Fields.Length).OrderByDescending(group => group.Count()).ThenByDescending(group => group.Key).First()
                .Key;

    // Without a header, an apparent title may be a row with few values.
    private static int FirstOfData(List<Row> rows, int first, int width)
    {
        while (first > 0 && rows[first - 1].Fields is var row && row.Length >= width && row.Any(field => NumberText.IsNumber(field)))
            first--;
        return first;
    }

    private static void ThrowIfBelowShorterHeader(List<Row> rows, int first, int width, string path)
    {
        if (rows[..first].Find(row => row.Fields.Length < width && row.Fields.Count(field => field.Length > 0) > 1) is { } above)
            throw new TableException(RowFaults.Ragged(path, rows[first].Start.Line, width, above.Fields.Length)) { IsRagged = true };
    }

    private static bool FillsAllButLast(byte[][] row, int width) =>
        width > 2 && row.Length >= width && row[..(width - 1)].All(field => field.Length > 0 && KindOf(field) == ValueKind.Text);

    // "name," above "Ada,Oslo" has the same form as "Staff," above "name,city". Only a name above typed values proves a header.
    private static bool MayNotBeTitle(Row title, List<Row> table, int width, CsvSettings settings) =>
        title.Next.Line == table[0].Start.Line && title.Fields.Length >= width && title.Fields[..(width - 1)].All(field => field.Length > 0)
        && title.Fields[0].Count((byte)' ') < TitleWords - 1
        && !(HasHeader(table[0].Fields, table[1..], settings)
            && Enumerable.Range(0, width).Any(column => UsualKind(table[1..], column, settings) != ValueKind.Text));

    private static bool HasHeader(byte[][] first, List<Row> data, CsvSettings settings)
    {
        if (settings.IsEdgeList && first.All(field => NumberText.IsNumber(field)))
            return false;
        if (data.Count == 0 || NumberedHeader.HasYears(first, data[0].Fields))
            return true;
        var isSame = false;
        for (var column = 0; column < first.Length; column++)
        {
            var usual = UsualKind(data, column, settings);
            if (usual == ValueKind.Text || first[column].Length == 0)
                continue;
            // A different kind of value above numbers, dates or booleans is a header.
            if (KindOf(first[column]) != usual && !IsMissing(first[column], settings))
                return true;
            isSame = true;
        }
        return !isSame;
    }

    private static ValueKind UsualKind(List<Row> data, int column, CsvSettings settings)
    {
        var kinds = data.Where(row => row.Fields.Length > column && !IsMissing(row.Fields[column], settings))
            .Select(row => KindOf(row.Fields[column])).ToList();
        return kinds.CountBy(kind => kind).FirstOrDefault(kind => kind.Value * 2 > kinds.Count, new(ValueKind.Text, 0)).Key;
    }

    private static bool IsMissing(byte[] field, CsvSettings settings) =>
        settings.IsMissing(field) || MissingValues.Contains(field) || BrokenCells.Contains(field);

    private static ValueKind KindOf(byte[] field)
    {
        if (NumberText.IsNumber(field) || MissingValues.IsNotFinite(field))
            return ValueKind.Number;
        var text = Encoding.UTF8.GetString(field);
        var isTime = text.Contains(':') && TimeOnly.TryParse(text, CultureInfo.InvariantCulture, out _);
        if (isTime || (DateText.Parse(text, true) ?? DateText.Parse(text, false)) is not null)
            return ValueKind.Date;
        return bool.TryParse(text, out _) ? ValueKind.Boolean : ValueKind.Text;
    }

    private static string[] Names(byte[][] header, int width)
    {
        var names = new List<string>(width);
        for (var column = 0; column < width; column++)
        {
            var name = Encoding.UTF8.GetString(header[column]).Trim();
            var unique = name;
            // As in pandas: a second "x" is "x.1". The first column of R and pandas has no name and holds row numbers.
            for (var i = 1; names.Contains(unique) && name.Length > 0; i++)
                unique = $"{name}.{i}";
            names.Add(unique);
        }
        return [.. names];
    }

    private sealed record Row(byte[][] Fields, CsvStart Start, CsvStart Next);
}

/// <summary>The start position of the data rows.</summary>
/// <param name="Offset">The byte offset in the text.</param>
/// <param name="Line">The line number.</param>
internal readonly record struct CsvStart(long Offset, long Line);
