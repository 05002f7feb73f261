using System.Runtime.InteropServices;
using System.Text;
using Cluster.Formats;

namespace Cluster.Query;

/// <summary>
/// A CSV file or a workbook as a person saved it: perhaps below a title, with empty rows or totals, or with values in a local form.
/// </summary>
internal sealed class SavedCsv
{
    private readonly Func<Stream> _openRows;
    private readonly long _firstLine;
    private readonly byte[][] _missing;
    private int _headerFields;

    private SavedCsv(string path, CsvDialect dialect, ReadOptions options, Func<Stream> openRows, long firstLine)
    {
        (Path, Dialect, _openRows, _firstLine) = (path, dialect, openRows, firstLine);
        _missing = Array.ConvertAll(options.Texts("nullstr"), Encoding.UTF8.GetBytes);
        Surveys = [.. dialect.Names.Select(_ => new ColumnSurvey())];
        Spaces = new Padding[Surveys.Length];
    }

    /// <summary>Where the values of a column have spaces around them.</summary>
    [Flags]
    public enum Padding
    {
        None = 0,
        Ignored = 1,
        InQuotes = 2,
        Both = Ignored | InQuotes,
    }

    public string Path { get; }

    public CsvDialect Dialect { get; private set; }

    /// <summary>A summary of each column's values in the inspected rows.</summary>
    public ColumnSurvey[] Surveys { get; }

    public Padding[] Spaces { get; }

    /// <summary>The markers of missing values in each column. <see cref="Surveys"/> has seen them as empty fields.</summary>
    public Dictionary<int, SortedSet<string>> Markers { get; } = [];

    /// <summary>The first fields of the rows of totals.</summary>
    public SortedSet<string> TotalsLabels { get; } = new(StringComparer.Ordinal);

    /// <summary>The bytes before the first row of data.</summary>
    public byte[] Preamble { get; private init; } = [];

    /// <summary>The number of lines before the header, or before the first row if there is none.</summary>
    public int TitleLines { get; private set; }

    /// <summary>The number of rows of data that were inspected.</summary>
    public long Rows { get; private set; }

    /// <summary>Whether all rows were inspected.</summary>
    public bool IsWhole { get; private set; }

    /// <summary>Whether DuckDB would refuse or misread the rows, whatever their values are.</summary>
    public bool IsUntidy { get; private set; }

    public bool IsWorkbook { get; private init; }

    public bool HasQuotes { get; private init; }

    /// <summary>Whether the text has quotes as some programs write them: single ones, or double ones after a backslash.</summary>
    public bool HasOtherQuotes { get; private init; }

    /// <summary>The error for the first row that does not fit. DuckDB may know a dialect in which it does.</summary>
    public TableException? Fault { get; private set; }

    /// <summary>Inspects the first rows of a file, or all. Returns null for a file that has only blank lines.</summary>
    /// <exception cref="TableException">The file is not text, or not a table.</exception>
    public static SavedCsv? Inspect(string path, ReadOptions options, bool isWhole)
    {
        using var text = TextFiles.Open(path, options.Text("sheet"));
        var isWorkbook = text is WorkbookText;
        var head = Head(text, CsvDetection.SampleBytes);
        if (!head.AsSpan().ContainsAnyExcept(" \t\r\n"u8))
            return null;

        // Empty lines take the place of the skipped ones, so that offsets and line numbers stay those of the file.
        var (sample, skip) = (head.ToArray(), options.Count("skip") ?? 0);
        for (int at = 0, lines = 0; at < sample.Length && lines < skip; at++)
            (sample[at], lines) = sample[at] == '\n' ? (sample[at], lines + 1) : ((byte)' ', lines);

        // The decimal sign is decided for each column later.
        var settings = options.Settings with { DecimalComma = false };
        settings = isWorkbook ? settings with { Separator = (byte)',', Quoting = true } : settings;
        var (dialect, start) = CsvDetection.Detect(sample, settings, path);
        var file = new SavedCsv(path, dialect, options, OpenRows, start.Line)
        {
            Preamble = head[..(int)start.Offset],
            HasQuotes = settings.Quoting != false && sample.Contains((byte)'"'),
            HasOtherQuotes = sample.AsSpan().IndexOf("\\\""u8) >= 0 || sample.AsSpan().IndexOf("\n'"u8) >= 0
                || sample.AsSpan().IndexOf([dialect.Separator, (byte)'\'']) >= 0,
            IsWorkbook = isWorkbook,
            IsUntidy = isWorkbook,
        };
        file.InspectPreamble(sample[..(int)start.Offset], skip);
        file.InspectRows(sample[(int)start.Offset..], isWhole || isWorkbook);
        return file;

        Stream OpenRows()
        {
            var rows = TextFiles.Open(path, options.Text("sheet"));
            rows.ReadExactly(new byte[start.Offset]);
            return rows;
        }
    }

    /// <summary>Inspects the rows of a file in a dialect that only DuckDB knows.</summary>
    public static SavedCsv Inspect(string path, ReadOptions options, bool isWhole, SniffedCsv sniffed, Func<Stream> openRows)
    {
        var names = sniffed.Columns.Select(column => column.Name).ToArray();
        var dialect = new CsvDialect((byte)sniffed.Separator, sniffed.Lines.HasHeader, names) { Syntax = RowSyntax.TrustedQuotes };
        var file = new SavedCsv(path, dialect, options, openRows, sniffed.Lines.Skip + (dialect.HasHeader ? 2 : 1));
        file.InspectRows([], isWhole);
        return file;
    }

    /// <summary>The first bytes of a file's text in UTF-8; null for a file that DuckDB cannot read in place.</summary>
    public static byte[]? Head(string path, int bytes)
    {
        using var text = WorkbookText.IsWorkbook(path) ? null : TextFiles.Open(path);
        return text is null ? null : Head(text, bytes);
    }

    /// <summary>Whether the option <c>nullstr</c> names a field.</summary>
    public bool IsDeclaredMissing(ReadOnlySpan<byte> field)
    {
        foreach (var marker in _missing)
        {
            if (field.SequenceEqual(marker))
                return true;
        }

        return false;
    }

    /// <summary>Passes each row of data to an action. All rows must have been inspected.</summary>
    /// <exception cref="TableException">A row does not fit the table.</exception>
    public void ReadRows(Action<CsvTokenizer> action)
    {
        using var text = _openRows();
        for (var row = Dialect.Rows(text, _firstLine, Path); row.Read(); action(row))
            ThrowIfRagged(row, Surveys.Length);
    }

    private static byte[] Head(Stream text, int bytes)
    {
        var head = new byte[bytes];
        return head[..text.ReadAtLeast(head, bytes, throwOnEndOfStream: false)];
    }

    /// <summary>A short row makes only its missing columns doubtful, unless it may be a note.</summary>
    private static void ThrowIfRagged(CsvTokenizer row, int width)
    {
        if (row.Count >= width || (row.Count == 1 && !NumberText.IsNumber(row[0])))
            row.ThrowIfRagged(width);
    }

    private void InspectPreamble(byte[] preamble, int skip)
    {
        var width = Dialect.Names.Length;
        var header = new CsvTokenizer(new MemoryStream(preamble), Dialect.Separator, syntax: Dialect.Syntax) { IsLenient = true };
        var start = 0L;
        TitleLines = skip;
        while (header.Read())
        {
            (TitleLines, start) = ((int)header.Line - 1, header.Start);
            _headerFields = Enumerable.Range(1, header.Count).LastOrDefault(count => !header[count - 1].IsEmpty);
        }

        IsUntidy |= Dialect.HasHeader
            ? width > 1 && preamble.AsSpan((int)start).Count([Dialect.Separator, (byte)' ']) >= width - 1
            : _firstLine != skip + 1;
    }

    private void InspectRows(byte[] sample, bool isWhole)
    {
        var (end, hasGaps, labeled) = (0L, false, new List<long>());
        bool? endsWithReturn = Preamble.Length > 0 ? Preamble.AsSpan().EndsWith("\r\n"u8) : null;
        using var finder = new TotalsFinder(_openRows, Dialect, _firstLine, Path);
        using var text = _openRows();
        var row = Dialect.Rows(text, _firstLine, Path);
        while ((isWhole || Rows < TableReadings.SampleRows) && Next(row))
        {
            // The tokenizer skips empty rows and repeated headers.
            hasGaps |= row.Start > end;
            end = row.End;
            if (end < sample.Length)
            {
                var hasReturn = sample.AsSpan(0, (int)end).EndsWith("\r\n"u8);
                IsUntidy |= hasReturn != (endsWithReturn ??= hasReturn);
            }

            if (TotalsRow.HasLabel(row) && finder.IsTotals(row.Line))
            {
                labeled.Add(row.Line);
                TotalsLabels.Add(row.Text(0));
            }
            else
            {
                See(row);
            }
        }

        // In a table of one column, an empty line is a missing value.
        var hasEmptyLines = hasGaps || (IsWhole && row.End > end);
        IsUntidy |= hasEmptyLines && Surveys.Length > 1;
        Dialect = Dialect with { TotalsLines = [.. labeled] };
    }

    private bool Next(CsvTokenizer row)
    {
        try
        {
            IsWhole = !row.Read();
            if (!IsWhole)
                ThrowIfRagged(row, Dialect.HasHeader ? Math.Max(_headerFields, Surveys.Length) : Surveys.Length);

            return !IsWhole;
        }
        catch (TableException fault) when (!fault.IsNotText)
        {
            Fault = fault;
            return false;
        }
    }

    private void See(CsvTokenizer row)
    {
        Rows++;
        IsUntidy |= row.Count < Surveys.Length;
        for (var column = row.Count; column < Surveys.Length; column++)
            Surveys[column].SeeCutOff(row.Line);

        for (var column = 0; column < Math.Min(row.Count, Surveys.Length); column++)
        {
            var field = row[column];
            var isQuoted = row.IsQuoted(column);
            var isMarker = field.IsEmpty ? isQuoted
                : (MissingValues.Contains(field) && !MissingValues.IsNotFinite(field)) || IsDeclaredMissing(field);
            if (isMarker)
                (CollectionsMarshal.GetValueRefOrAddDefault(Markers, column, out _) ??= new(StringComparer.Ordinal)).Add(row.Text(column));

            if (isQuoted ? field is [(byte)' ', ..] or [.., (byte)' '] : row.IsPadded(column))
                Spaces[column] |= isQuoted ? Padding.InQuotes : Padding.Ignored;

            if (IsWorkbook && isQuoted && !isMarker)
                Surveys[column].SeeTextCell(field, row.Line);
            else
                Surveys[column].See(isMarker ? [] : field, row.Line);
        }
    }
}
