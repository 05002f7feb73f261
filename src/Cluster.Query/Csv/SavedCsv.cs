using System.Runtime.InteropServices;
using Cluster.Formats;

namespace Cluster.Query;

/// <summary>
/// A CSV file or a workbook as a person saved it: perhaps below a title, with empty rows, or with values in a local form.
/// </summary>
internal sealed class SavedCsv
{
    private const int TailBytes = 16 << 10;

    private readonly CsvStart _start;
    private readonly List<string> _warnings = [];
    private int _headerFields;

    private SavedCsv(string path, CsvDialect dialect, CsvStart start) => (Path, Dialect, _start) = (path, dialect, start);

    public string Path { get; }

    public CsvDialect Dialect { get; }

    /// <summary>A summary of each column's values in the inspected rows.</summary>
    public ColumnSurvey[] Surveys { get; private set; } = [];

    /// <summary>The markers of missing values in each column. <see cref="Surveys"/> has seen them as empty fields.</summary>
    public Dictionary<int, SortedSet<string>> Markers { get; } = [];

    /// <summary>The first line of each column that has spaces around a value.</summary>
    public Dictionary<int, long> PaddedLines { get; } = [];

    /// <summary>The bytes before the first row of data.</summary>
    public byte[] Preamble { get; private init; } = [];

    /// <summary>The number of lines before the header, or before the first row if there is none.</summary>
    public int TitleLines { get; private set; }

    /// <summary>The number of rows that were inspected.</summary>
    public long Rows { get; private set; }

    /// <summary>Whether all rows were inspected.</summary>
    public bool IsWhole { get; private set; }

    /// <summary>The line of the last row that a sample has.</summary>
    public long LastSampleLine { get; private set; }

    /// <summary>Whether DuckDB would refuse or misread the rows, whatever their values are.</summary>
    public bool IsUntidy { get; private set; }

    public bool HasQuotes { get; private init; }

    /// <summary>Whether the text has quotes as some programs write them: single ones, or double ones after a backslash.</summary>
    public bool HasOtherQuotes { get; private init; }

    /// <summary>The error for the first row that does not fit. DuckDB may know a dialect in which it does.</summary>
    public TableException? Fault { get; private set; }

    public IReadOnlyList<string> Warnings => _warnings;

    /// <summary>Inspects the first rows of a file, or all. Returns null for a file that has only blank lines.</summary>
    /// <exception cref="TableException">The file is not text, or not a table.</exception>
    public static SavedCsv? Inspect(string path, bool isWhole)
    {
        using var text = TextFiles.Open(path);
        var isWorkbook = text is WorkbookText;
        var sample = Head(text, CsvDetection.SampleBytes);
        if (!sample.AsSpan().ContainsAnyExcept(" \t\r\n"u8))
            return null;

        // The decimal sign is decided for each column later.
        var settings = new CsvSettings(isWorkbook ? (byte)',' : null, DecimalComma: false);
        var (dialect, start) = CsvDetection.Detect(sample, settings, path);
        var file = new SavedCsv(path, dialect, start)
        {
            Preamble = sample[..(int)start.Offset],
            HasQuotes = sample.Contains((byte)'"'),
            HasOtherQuotes = sample.AsSpan().IndexOf("\\\""u8) >= 0 || sample.AsSpan().IndexOf("\n'"u8) >= 0
                || sample.AsSpan().IndexOf([dialect.Separator, (byte)'\'']) >= 0,
            IsUntidy = isWorkbook,
        };
        file._warnings.AddRange((text as WorkbookText)?.Warnings ?? []);
        file._warnings.AddRange(dialect.Warning is { } warning ? [warning] : []);
        file.InspectPreamble();
        file.InspectRows(sample, isWhole || isWorkbook);
        return file;
    }

    /// <summary>The first bytes of a file's text in UTF-8; null for a file that DuckDB cannot read in place.</summary>
    public static byte[]? Head(string path, int bytes)
    {
        using var text = TextFiles.Open(path);
        return text is WorkbookText ? null : Head(text, bytes);
    }

    /// <summary>Looks at the end of an uncompressed file, where spreadsheets put totals and rows of nothing but separators.</summary>
    public static (bool IsTotals, bool IsEmptyRow) LastRow(string path, byte separator)
    {
        if (TextFormat.CompressionOf(path) != TextContainer.None)
            return default;

        using var file = TextFiles.Share(path);
        file.Position = Math.Max(0, file.Length - TailBytes);
        var tail = Head(file, TailBytes).AsSpan().TrimEnd("\r\n"u8);
        var row = tail[(tail.LastIndexOfAny("\r\n"u8) + 1)..];
        return (TotalsRow.Is(row), row.Contains(separator) && !row.ContainsAnyExcept(separator));
    }

    public static string TotalsWarning(string path, long? line) =>
        $"{TotalsRow.Warning(path, line)} Remove it, or leave it out with WHERE.";

    /// <summary>Takes the fields from another reader, for a file in a dialect that only DuckDB knows.</summary>
    public void Resurvey(ColumnSurvey[] surveys, bool isWhole) => (Surveys, IsWhole, Fault, IsUntidy) = (surveys, isWhole, null, false);

    /// <summary>Passes the fields and the line of each row to an action.</summary>
    /// <exception cref="TableException">A row does not fit the table.</exception>
    public void ReadRows(Action<Func<int, ReadOnlySpan<byte>>, long> action)
    {
        using var text = OpenRows();
        var row = new CsvTokenizer(text, Dialect.Separator, _start.Line, Path);
        Func<int, ReadOnlySpan<byte>> field = column => row[column];
        while (row.Read())
        {
            row.ThrowIfRagged(Surveys.Length);
            action(field, row.Line);
        }
    }

    private static byte[] Head(Stream text, int bytes)
    {
        var head = new byte[bytes];
        return head[..text.ReadAtLeast(head, bytes, throwOnEndOfStream: false)];
    }

    private Stream OpenRows()
    {
        var text = TextFiles.Open(Path);
        text.ReadExactly(new byte[_start.Offset]);
        return text;
    }

    private void InspectPreamble()
    {
        var width = Dialect.Names.Length;
        var header = new CsvTokenizer(new MemoryStream(Preamble), Dialect.Separator) { IsLenient = true };
        var start = 0L;
        while (header.Read())
        {
            (TitleLines, start) = ((int)header.Line - 1, header.Start);
            _headerFields = Enumerable.Range(1, header.Count).LastOrDefault(count => !header[count - 1].IsEmpty);
        }

        IsUntidy |= Dialect.HasHeader
            ? width > 1 && Preamble.AsSpan((int)start).Count([Dialect.Separator, (byte)' ']) >= width - 1
            : Preamble.Length > 0;
    }

    private void InspectRows(byte[] sample, bool isWhole)
    {
        using var text = OpenRows();
        var row = new CsvTokenizer(text, Dialect.Separator, _start.Line, Path);
        Surveys = [.. Dialect.Names.Select(_ => new ColumnSurvey())];
        var (end, hasGaps) = (0L, false);
        long? totals = null;
        bool? endsWithReturn = Preamble.Length > 0 ? Preamble.AsSpan().EndsWith("\r\n"u8) : null;
        while ((isWhole || Rows < TableReadings.SampleRows) && Next(row))
        {
            // The tokenizer skips empty rows.
            hasGaps |= row.Start > end;
            end = row.End;
            if (_start.Offset + end < sample.Length)
            {
                var hasReturn = sample.AsSpan(0, (int)(_start.Offset + end)).EndsWith("\r\n"u8);
                IsUntidy |= hasReturn != (endsWithReturn ??= hasReturn);
            }

            LastSampleLine = ++Rows <= TableReadings.SampleRows ? row.Line : LastSampleLine;
            totals = See(row) ? row.Line : null;
        }

        // In a table of one column, an empty line is a missing value.
        var hasEmptyLines = hasGaps || (IsWhole && row.End > end);
        IsUntidy |= hasEmptyLines && Surveys.Length > 1;
        var last = IsWhole ? (IsTotals: totals is not null, IsEmptyRow: false) : LastRow(Path, Dialect.Separator);
        IsUntidy |= last.IsEmptyRow;
        if (last.IsTotals)
            _warnings.Add(TotalsWarning(Path, IsWhole ? totals : null));
    }

    private bool Next(CsvTokenizer row)
    {
        try
        {
            IsWhole = !row.Read();
            if (!IsWhole)
                row.ThrowIfRagged(Dialect.HasHeader ? Math.Max(_headerFields, Surveys.Length) : Surveys.Length);

            return !IsWhole;
        }
        catch (TableException fault) when (!fault.IsNotText)
        {
            Fault = fault;
            return false;
        }
    }

    /// <summary>Surveys the fields of a row. Returns whether it is labeled as a totals row.</summary>
    private bool See(CsvTokenizer row)
    {
        bool? isTotals = null;
        for (var column = 0; column < Surveys.Length; column++)
        {
            var field = row[column];
            var isMarker = !field.IsEmpty && MissingValues.Contains(field) && !MissingValues.IsNotFinite(field);
            if (isMarker)
                (CollectionsMarshal.GetValueRefOrAddDefault(Markers, column, out _) ??= new(StringComparer.Ordinal)).Add(row.Text(column));

            if (row.IsPadded(column))
                PaddedLines.TryAdd(column, row.Line);

            Surveys[column].See(isMarker ? [] : field, row.Line);
            if (isTotals is null && !field.IsEmpty)
                isTotals = !char.IsAsciiDigit((char)field[^1]) && TotalsRow.Is(field);
        }

        return isTotals == true;
    }
}
