using System.Buffers;
using System.Text;
using Cluster.Data;
using Cluster.Data.Pipelines;
using Cluster.Formats;
using nietras.SeparatedValues;

namespace Cluster.Silo.Files.Records;

/// <summary>
/// Reads records from CSV files. A file is split at line feeds unless a value contains a line break. The planner checks only the start of
/// the file, so this reader refuses such a value in a file that was split.
/// </summary>
internal sealed class CsvReader<T> : RecordReader, IDisposable
{
    private const byte Quote = (byte)'"';
    private const int HeadBytes = 64 * 1024;

    /// <summary>Sep refuses longer rows.</summary>
    private const int MaxOpenBytes = 1 << 24;
    private readonly Receiver<T> _next;
    private readonly CsvOptions _options;
    private readonly int _maxLineBytes;
    private readonly bool _isGrowing;
    private readonly string _subject;
    private readonly BoundMember[] _members;
    private readonly (bool IsText, bool IsNullable)[] _kinds;
    private readonly Func<bool[], Func<CsvRow, T>> _makerFor;
    private Func<CsvRow, T> _make = null!;
    private readonly ArrayBufferWriter<byte> _bytes = new();
    private byte[] _text = new byte[HeadBytes];
    private int _length;
    private long _line;
    private FileRange _range;
    private CsvRow? _row;
    private SearchValues<char> _blanks = null!;
    private bool _hasEmptyRecords;
    private bool _mayHaveLabel;
    private CsvTotals? _totals;
    private long? _linesBefore;

    /// <summary>The number of lines in the range before the last chunk.</summary>
    private long _chunkLine;

    /// <param name="next">Takes the records.</param>
    /// <param name="options">The user's options.</param>
    /// <param name="maxLineBytes">The limit of a line.</param>
    /// <param name="isGrowing">Whether a stream reads one file in parts, and gives <see cref="RecordReader.FirstLine"/>.</param>
    /// <param name="shape">The columns, if they are not the properties of the type.</param>
    public CsvReader(Receiver<T> next, CsvOptions options, int maxLineBytes, bool isGrowing = false, CsvShape<T>? shape = null)
    {
        _next = next;
        _options = options;
        _maxLineBytes = maxLineBytes;
        _isGrowing = isGrowing;
        (_subject, _members, _kinds, _makerFor) = shape ?? CsvColumns.Describe<T>();
    }

    public override void Begin(FileRange range)
    {
        Dispose();
        if (!_isGrowing || _totals is null)
            _totals = new(OpenText ?? (() => TextStream.Open(range.File)), range.File.Path);

        (_range, _row, _linesBefore) = (range, null, null);
        _line = _length = 0;
    }

    public override void Read(ReadOnlySpan<byte> lines)
    {
        if (_text.Length - _length < lines.Length)
            Array.Resize(ref _text, Math.Max(_length + lines.Length, (int)Math.Min(_maxLineBytes, _text.Length * 2L)));

        lines.CopyTo(_text.AsSpan(_length));
        _length += lines.Length;
        _chunkLine = _line;

        // The header may be within a quote that is still open.
        if (_row is null && _length < HeadBytes && _text.AsSpan(0, _length).Count(Quote) % 2 == 1)
            return;

        ReadRows(isFinal: false);
        if (_length > 0 && _range.File.Format.CanSplit)
            throw LineBreak(1);

        if (_length >= Math.Min(_maxLineBytes, MaxOpenBytes))
            throw Refusal(RowFaults.OpenQuote(_range.File.Path, LineOf(1)));
    }

    public override void End() => ReadRows(isFinal: true);

    public override void Complete() => _next.Complete();

    public void Dispose() => _totals?.Dispose();

    private static TableException Refusal(string quoteFault) => new(quoteFault) { Option = ReadOption.Quoting };

    /// <summary>Reads the complete rows of the text, and keeps a row whose quote is open.</summary>
    private void ReadRows(bool isFinal)
    {
        if (_length == 0)
            return;

        var text = new ArraySegment<byte>(_text, 0, _length);
        var source = _row ??= FindLayout(text);
        var (rows, length) = CsvQuotes.Regulate(text, source.Layout.Dialect, isFinal, _range.File.Path, () => LineOf(1));
        var firstData = _range.Start == 0 ? source.Layout.Start.Line - _line : 0;
        _mayHaveLabel = TotalsRow.MayHaveLabel(rows);
        using var reader = source.Reader = CsvLayout.Open(rows, source.Layout.Separator);

        // Sep does not report the line of the first row, and counts a carriage return within quotes as a line.
        for (int line = 1, counted = 1; reader.MoveNext(); line++)
        {
            var row = reader.Current;
            var breaks = row.LineNumberToExcl - counted > 1 ? CountBreaks(row, line) : 0;
            counted = row.LineNumberToExcl;
            if (line >= firstData && IsRecord(source, row, line))
            {
                Current = _line + line;
                _next.Take(Make(source, row, line));
            }

            line += breaks;
        }

        _line += text.AsSpan(0, length).Count(LineFeed);
        _length -= length;
        _text.AsSpan(length, _length).CopyTo(_text);
    }

    private bool IsRecord(CsvRow source, SepReader.Row row, int line) => row.Span.ContainsAnyExcept(_blanks)
        ? !source.Layout.IsHeader(row) && !(_mayHaveLabel && CsvTotals.HasLabel(row) && IsTotals(source.Layout, line))
        : IsEmptyRecord(source, row);

    /// <summary>A stream that reads a file's first rows again, to learn the header, has no use for a labeled one.</summary>
    private bool IsTotals(CsvLayout layout, int line) => _isGrowing
        ? FirstLine is not { } first || _totals!.Contains(first + _line - _chunkLine + line - 1, layout)
        : _totals!.Contains(LineOf(line), layout);

    /// <summary>Checks a row that may take several lines, and returns the number of line feeds within it.</summary>
    private int CountBreaks(SepReader.Row row, int line)
    {
        var breaks = row.Span.Count('\n');
        if (breaks == 0)
            return 0;

        if (_range.File.Format.CanSplit)
            throw LineBreak(line);

        _bytes.ResetWrittenCount();
        Encoding.UTF8.GetBytes(row.Span, _bytes);
        return _row!.Options.Quoting is null && QuotedLines.LookLikeRows(_bytes.WrittenSpan, _row.Layout.Dialect.Separator, row.ColCount)
            ? throw Refusal(RowFaults.SwallowedRows(_range.File.Path, LineOf(line)))
            : breaks;
    }

    private T Make(CsvRow source, SepReader.Row row, int line)
    {
        var layout = source.Layout;
        if (!layout.Fits(row))
        {
            var width = row.ColCount > layout.Titles.Length ? layout.Titles.Length : layout.MinFields;
            throw new InputException(RowFaults.Ragged(_range.File.Path, LineOf(line), row.ColCount, width));
        }

        try
        {
            return _make(source);
        }
        catch (CsvValueException e)
        {
            var column = layout.Columns[e.Member];
            var name = column < 0 ? $"{_members[e.Member].Name} (from its folder)"
                : _options.HasHeader ? $"'{layout.Titles[column]}'"
                : $"{column + 1} ({_members[e.Member].Name})";
            var hint = CsvTotals.HasLabel(row) ? " The row looks like totals, but is not the sum of the rows above it." : "";
            throw Unfit(line, name, e.Message + hint);
        }
    }

    /// <summary>Whether a row without values is a record of nulls and empty strings, as <see cref="CsvLine"/> writes one.</summary>
    private bool IsEmptyRecord(CsvRow source, SepReader.Row row) => _hasEmptyRecords && source.Layout.Fits(row) && _kinds.Index().All(
        member => member.Item.IsNullable || source.Layout.Columns[member.Index] < 0
            || (member.Item.IsText && source.Field(member.Index).IsQuoted));

    /// <summary>Detects the layout. A range in the middle of a file reads the start of the file for it.</summary>
    private CsvRow FindLayout(ArraySegment<byte> text)
    {
        if (_range.Start > 0)
        {
            using var head = new LineReader(
                _range with { Start = 0, End = Math.Min(HeadBytes, _range.File.Length) }, HeadBytes, _maxLineBytes);
            head.TryRead(out var lines);
            text = lines.ToArray();
        }

        var file = _range.File;
        var isWorkbook = file.Format.Container == TextContainer.Workbook;
        var options = isWorkbook ? _options with { Separator = ',', DecimalComma = false, Quoting = true } : _options;
        var partitions = HivePartitions.Of(file.Path);
        var folders = Array.ConvertAll(_members, member => FolderColumns.Find(partitions, member));
        CsvLayout layout;
        try
        {
            layout = CsvLayout.Find(text, options, _members, Array.ConvertAll(folders, folder => folder is not null));
            _make = _makerFor([.. layout.Columns.Zip(folders, (column, folder) => column >= 0 || folder is not null)]);
        }
        catch (Exception e) when (e is CsvValueException or CannotTravelException)
        {
            throw new InputException($"The input file {file.Path} does not fit {_subject}: {e.Message}");
        }

        _blanks = SearchValues.Create($"{layout.Separator}\" \r\n");

        // Spreadsheets pad tables with empty rows. Their files have other separators or line ends than those that pipelines write.
        var lineEnd = text.AsSpan().IndexOfAny("\r\n"u8);
        var hasBareLineFeeds = lineEnd < 0 || text[lineEnd] == LineFeed;
        var isPipelineDialect = !isWorkbook && layout.Separator == ',' && hasBareLineFeeds;
        _hasEmptyRecords = isPipelineDialect && layout.Columns.Max() >= 0;

        var values = Array.ConvertAll(folders, folder => folder?.Value);
        var row = new CsvRow(layout, options, values, ReadHead ?? (bytes => TextStream.Head(file, bytes)));
        if (_range.Start > 0)
            row.LearnUnits();

        return row;
    }

    private InputException LineBreak(int line) => Unfit(
        line,
        null,
        "a value has a line break, which the file's beginning did not show, or a quotation mark is not closed. "
        + "Set HasLineBreaks in CsvOptions, so that the file is read as a whole, or set Quoting to false.");

    /// <summary>Converts a line number in the buffered text to a line number in the file.</summary>
    private long LineOf(long line) => (_linesBefore ??= LineNumbers.Before(_range, _maxLineBytes)) + _line + line;

    private InputException Unfit(long line, string? column, string reason) => new(
        $"The input file {_range.File.Path} does not fit {_subject} in line {LineOf(line):N0}"
        + $"{(column is null ? "" : $", column {column}")}: {reason}");
}
