using System.Buffers;
using Cluster.Data;
using Cluster.Data.Pipelines;
using Cluster.Formats;
using nietras.SeparatedValues;

namespace Cluster.Silo.Files.Records;

/// <summary>
/// Reads records from CSV files. A file is split at line feeds unless a value contains a line break. The planner checks only the start of
/// the file, so this reader checks every line: such a value leaves a line with an odd number of quotes.
/// </summary>
internal sealed class CsvReader<T> : RecordReader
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
    private byte[] _text = new byte[HeadBytes];
    private int _length;
    private bool _isQuoted;
    private long _line;
    private int _toSkip;
    private FileRange _range;
    private CsvRow? _row;
    private SearchValues<char> _blanks = null!;
    private bool _hasEmptyRecords;

    /// <summary>The line of the last record so far, if it looks like totals.</summary>
    private long? _totals;

    /// <param name="next">Takes the records.</param>
    /// <param name="options">The user's options.</param>
    /// <param name="maxLineBytes">The limit of a line.</param>
    /// <param name="isGrowing">Whether the files grow, so that any row may be the last one.</param>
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
        _range = range;
        _row = null;
        _totals = null;
        _isQuoted = false;
        _line = _length = _toSkip = 0;
    }

    public override void Read(ReadOnlySpan<byte> lines)
    {
        var quotes = lines.Count(Quote);
        if (quotes > 0 && _range.File.Format.CanSplit)
            ThrowIfLineBreaks(lines);

        if (_text.Length - _length < lines.Length)
            Array.Resize(ref _text, Math.Max(_length + lines.Length, (int)Math.Min(_maxLineBytes, _text.Length * 2L)));

        lines.CopyTo(_text.AsSpan(_length));
        _length += lines.Length;
        _isQuoted ^= quotes % 2 == 1;
        if (!_isQuoted)
        {
            ReadRows(_length);
            return;
        }

        // Only the row whose quote is open waits for more text.
        if (CsvBreaks.StartOfOpenRow(lines) is >= 0 and var open && (_row is not null || _length >= HeadBytes))
            ReadRows(_length - lines.Length + open);

        if (_length >= Math.Min(_maxLineBytes, MaxOpenBytes))
            throw new InputException(RowFaults.OpenQuote(_range.File.Path, LineOf(1)));
    }

    public override void End()
    {
        ReadRows(_length);
        if (_totals is { } line && !_isGrowing && _range.EndsFile)
            WarnOfTotals(LineNumbers.Before(_range, _maxLineBytes) + line);
    }

    public override void Complete() => _next.Complete();

    /// <summary>Reads the rows in the first bytes of the text, and keeps the rest.</summary>
    private void ReadRows(int length)
    {
        if (length == 0)
            return;

        var text = new ArraySegment<byte>(_text, 0, length);
        var source = _row ??= FindLayout(text);
        var mayBeOpen = _isQuoted && length == _length;
        var last = 0;
        using var reader = source.Reader = CsvLayout.Open(text, source.Layout.Separator);

        // Track each row's starting line here, since Sep does not report it for the first row.
        for (int line = 1, next; reader.MoveNext(); line = next)
        {
            var row = reader.Current;
            next = row.LineNumberToExcl;
            if (next - line > 1 || mayBeOpen)
                ThrowIfQuotesAreWrong(row.Span, line, source.Layout.Separator);

            if (_toSkip > 0)
            {
                _toSkip--;
            }
            else if (row.Span.ContainsAnyExcept(_blanks) || IsEmptyRecord(source, row))
            {
                Current = _line + line;
                _next.Take(Make(source, row, line));
                last = line;
            }
        }

        NoteTotals(text, last);
        _line += text.AsSpan().Count(LineFeed);
        _length -= length;
        _text.AsSpan(length, _length).CopyTo(_text);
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
                : _options.HasTitles ? $"'{layout.Titles[column]}'"
                : $"{column + 1} ({_members[e.Member].Name})";
            var hint = TotalsRow.Is(row.Span) ? " The row looks like totals: remove it from the file." : "";
            throw Unfit(line, name, e.Message + hint);
        }
    }

    /// <summary>Whether a row without values is a record of nulls and empty strings, as <see cref="CsvLine"/> writes one.</summary>
    private bool IsEmptyRecord(CsvRow source, SepReader.Row row) => _hasEmptyRecords && source.Layout.Fits(row) && _kinds.Index().All(
        member => member.Item.IsNullable || source.Layout.Columns[member.Index] < 0
            || (member.Item.IsText && source.Field(member.Index).IsQuoted));

    private void NoteTotals(ReadOnlySpan<byte> text, int line)
    {
        if (line == 0)
            return;

        text = text.TrimEnd(" \t\r\n,;|\""u8);
        _totals = TotalsRow.Is(text[(text.LastIndexOfAny("\r\n"u8) + 1)..]) ? _line + line : null;
        if (_totals is not null && _isGrowing)
            WarnOfTotals(null);
    }

    private void WarnOfTotals(long? line) =>
        Warn?.Invoke($"{TotalsRow.Warning(_range.File.Path, line)} Remove it, or leave it out with Where.");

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
        var options = isWorkbook ? _options with { Separator = ',', DecimalComma = false } : _options;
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

        _toSkip = _range.Start == 0 ? layout.Skipped : 0;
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

    private void ThrowIfLineBreaks(ReadOnlySpan<byte> lines)
    {
        var line = CsvBreaks.FirstIn(lines);
        if (line > 0)
        {
            throw Unfit(
                line,
                null,
                "a value has a line break, which the file's beginning did not show, or a quotation mark is not closed. "
                + "Set HasLineBreaks in CsvOptions, so that the file is read as a whole.");
        }
    }

    /// <summary>
    /// A row may take several lines only within a value that is quoted from its beginning to its end. Otherwise two unrelated quotes
    /// have joined the rows between them.
    /// </summary>
    private void ThrowIfQuotesAreWrong(ReadOnlySpan<char> row, int line, char separator)
    {
        var isOpen = false;
        var hasLineBreak = row.ContainsAny('\r', '\n');
        for (var i = 0; i < row.Length; i++)
        {
            if (row[i] != '"')
                continue;

            var beside = isOpen ? row[(i + 1)..].TrimStart(' ') : row[..i].TrimEnd(' ');
            var nearest = isOpen ? 0 : ^1;
            if (!beside.IsEmpty && beside[nearest] != separator && beside[nearest] != '"')
            {
                if (!hasLineBreak)
                    return;

                throw isOpen
                    ? new InputException(RowFaults.OpenQuote(_range.File.Path, LineOf(line)))
                    : Unfit(line, null, "a value has a quotation mark in its middle, so that it is unclear where the value ends. "
                        + "Double the mark, and put the value in quotation marks.");
            }

            isOpen = !isOpen;
        }

        if (isOpen)
            throw new InputException(RowFaults.OpenQuote(_range.File.Path, LineOf(line)));
    }

    /// <summary>Converts a line number in the buffered text to a line number in the file.</summary>
    private long LineOf(long line) => LineNumbers.Before(_range, _maxLineBytes) + _line + line;

    private InputException Unfit(long line, string? column, string reason) => new(
        $"The input file {_range.File.Path} does not fit {_subject} in line {LineOf(line):N0}"
        + $"{(column is null ? "" : $", column {column}")}: {reason}");
}

/// <summary>Finds values with line breaks: a line in which one begins or ends has an odd number of quotation marks.</summary>
internal static class CsvBreaks
{
    private const int LookBytes = 1 << 20;

    /// <summary>Whether a file's first mebibyte has such a value.</summary>
    public static bool Shows(InputFile file, int maxLineBytes)
    {
        if (!file.Format.CanSplit || file.Length == 0)
            return false;

        using var reader = new LineReader(new FileRange(file, 0, Math.Min(LookBytes, file.Length)), LookBytes, maxLineBytes);
        while (reader.TryRead(out var lines))
        {
            if (FirstIn(lines) > 0)
                return true;
        }

        return false;
    }

    /// <summary>Returns the start of the row whose quote is still open at the end of the chunk, or -1 if it starts earlier.</summary>
    public static int StartOfOpenRow(ReadOnlySpan<byte> lines)
    {
        for (var end = lines.Length; end > 0;)
        {
            var start = lines[..(end - 1)].LastIndexOf((byte)'\n') + 1;
            if (lines[start..end].Count((byte)'"') % 2 == 1)
                return start;

            end = start;
        }

        return -1;
    }

    /// <summary>The number of the first line with an odd number of quotation marks, from 1, or 0.</summary>
    public static int FirstIn(ReadOnlySpan<byte> lines)
    {
        for (var line = 1; !lines.IsEmpty; line++)
        {
            var end = lines.IndexOf((byte)'\n');
            if ((end < 0 ? lines : lines[..end]).Count((byte)'"') % 2 == 1)
                return line;

            lines = end < 0 ? [] : lines[(end + 1)..];
        }

        return 0;
    }
}
