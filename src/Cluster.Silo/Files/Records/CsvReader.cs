using Cluster.Data;
using Cluster.Data.Pipelines;
using nietras.SeparatedValues;

namespace Cluster.Silo.Files.Records;

/// <summary>
/// Records of CSV files. A file is cut at line feeds like any text when no value in it has a line break: the planner looks at its beginning, and here each line is held against
/// it, since a line with such a value has an odd number of quotation marks.
/// </summary>
internal sealed class CsvReader<T> : RecordReader
{
    private const byte Quote = (byte)'"';
    private const int HeadBytes = 64 * 1024;
    private readonly Receiver<T> _next;
    private readonly CsvOptions _options;
    private readonly int _maxLineBytes;
    private readonly RecordShape _shape;
    private readonly CsvRow _row;
    private readonly Func<CsvRow, T> _make;
    private byte[] _text = new byte[HeadBytes];
    private int _length;
    private bool _isQuoted;
    private long _line;
    private int _toSkip;
    private FileRange _range;
    private CsvLayout? _layout;

    public CsvReader(Receiver<T> next, CsvOptions options, int maxLineBytes)
    {
        _next = next;
        _options = options;
        _maxLineBytes = maxLineBytes;
        _row = new CsvRow(options.DecimalComma);
        _shape = CsvColumns.ShapeOf(typeof(T));
        _make = (Func<CsvRow, T>)CsvColumns.Making(_shape).Compile();
    }

    public override void Begin(FileRange range) => (_range, _layout, _length, _isQuoted, _line, _toSkip) = (range, null, 0, false, 0, 0);

    public override void Read(ReadOnlySpan<byte> lines)
    {
        var quotes = lines.Count(Quote);
        if (quotes > 0 && _range.File.Format is not { CanSplit: false })
        {
            ThrowIfLineBreaks(lines);
        }

        if (_text.Length - _length < lines.Length)
        {
            if ((long)_length + lines.Length > _maxLineBytes)
            {
                throw Unfit(1, null, $"a quotation mark that opens a value is not closed within {_maxLineBytes:N0} bytes.");
            }

            Array.Resize(ref _text, Math.Max(_length + lines.Length, (int)Math.Min(_maxLineBytes, _text.Length * 2L)));
        }

        lines.CopyTo(_text.AsSpan(_length));
        _length += lines.Length;
        _isQuoted ^= quotes % 2 == 1;
        if (!_isQuoted)
        {
            ReadRows();
        }
    }

    public override void End() => ReadRows();

    public override void Complete() => _next.Complete();

    private void ReadRows()
    {
        if (_length == 0)
        {
            return;
        }

        var layout = _layout ??= FindLayout();
        using var reader = CsvLayout.Open(_text, _length, layout.Separator);
        _row.Begin(reader, layout);

        // Where a row begins, since Sep does not tell it of the first one.
        for (int line = 1, next; reader.MoveNext(); line = next)
        {
            var row = reader.Current;
            next = row.LineNumberToExcl;
            if (_toSkip > 0)
            {
                _toSkip--;
                continue;
            }

            if (row.Span.Trim($"{layout.Separator}\" \r\n").IsEmpty)
            {
                continue;
            }

            if (next - line > 1 && HasStrayQuote(row.Span, layout.Separator))
            {
                throw Unfit(line, null, "a value has a quotation mark in its middle, so that it is unclear where the value ends. Double the mark, and put the value in quotation marks.");
            }

            T record;
            try
            {
                record = _make(_row);
            }
            catch (CsvValueException e)
            {
                throw Unfit(line, layout.NameOf(e.Member, _shape), e.Message);
            }

            _next.Take(record);
        }

        _line += _text.AsSpan(0, _length).Count(LineFeed);
        _length = 0;
    }

    /// <summary>A range that does not begin the file has its columns from there.</summary>
    private CsvLayout FindLayout()
    {
        if (_range.Start == 0)
        {
            var found = Find(_text, _length);
            _toSkip = found.Skipped;
            return found;
        }

        using var head = new LineReader(_range with { Start = 0, End = Math.Min(HeadBytes, _range.File.Length) }, HeadBytes, _maxLineBytes);
        head.TryRead(out var lines);
        return Find(lines.ToArray(), lines.Length);
    }

    private CsvLayout Find(byte[] text, int length)
    {
        try
        {
            return CsvLayout.Find(text, length, _options, _shape);
        }
        catch (CsvValueException e)
        {
            throw new InputException($"The input file {_range.File.Path} does not fit {TypeNames.Of(typeof(T))}: {e.Message}");
        }
    }

    private void ThrowIfLineBreaks(ReadOnlySpan<byte> lines)
    {
        var line = CsvBreaks.FirstIn(lines);
        if (line > 0)
        {
            throw Unfit(
                line,
                null,
                "a value has a line break, which the file's beginning did not show, or a quotation mark is not closed. Set HasLineBreaks in CsvOptions, so that the file is read as a whole.");
        }
    }

    private InputException Unfit(long line, string? column, string reason) => new(
        $"The input file {_range.File.Path} does not fit {TypeNames.Of(typeof(T))} in line {LineNumbers.Before(_range, _maxLineBytes) + _line + line:N0}"
        + $"{(column is null ? "" : $", column {column}")}: {reason}");

    /// <summary>Whether a quotation mark opens something although it does not begin a value.</summary>
    private static bool HasStrayQuote(ReadOnlySpan<char> row, char separator)
    {
        var isOpen = false;
        for (var i = 0; i < row.Length; i++)
        {
            if (row[i] == '"')
            {
                if (!isOpen && row[..i].TrimEnd(' ') is { IsEmpty: false } before && before[^1] != separator && before[^1] != '"')
                {
                    return true;
                }

                isOpen = !isOpen;
            }
        }

        return false;
    }
}

/// <summary>Finds values with line breaks: a line in which one begins or ends has an odd number of quotation marks.</summary>
internal static class CsvBreaks
{
    private const int LookBytes = 1 << 20;

    /// <summary>Whether a file's first mebibyte has such a value.</summary>
    public static bool Shows(InputFile file, int maxLineBytes)
    {
        if (file.Format is { CanSplit: false } || file.Length == 0)
        {
            return false;
        }

        using var reader = new LineReader(new FileRange(file, 0, Math.Min(LookBytes, file.Length)), LookBytes, maxLineBytes);
        while (reader.TryRead(out var lines))
        {
            if (FirstIn(lines) > 0)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>The number of the first line with an odd number of quotation marks, from 1, or 0.</summary>
    public static int FirstIn(ReadOnlySpan<byte> lines)
    {
        for (var line = 1; !lines.IsEmpty; line++)
        {
            var end = lines.IndexOf((byte)'\n');
            if ((end < 0 ? lines : lines[..end]).Count((byte)'"') % 2 == 1)
            {
                return line;
            }

            lines = end < 0 ? [] : lines[(end + 1)..];
        }

        return 0;
    }
}
