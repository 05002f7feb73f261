using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;
using System.Text;

namespace Cluster.Formats;

/// <summary>
/// Reads delimited rows from UTF-8 text. Quoted fields may contain line breaks and doubled quotes. Lines may end in LF, CRLF or CR. Empty
/// rows and spaces around fields are ignored. A quote in the middle of a field is an ordinary character.
/// </summary>
/// <param name="text">The text, positioned at the start of a row.</param>
/// <param name="separator">The field separator.</param>
/// <param name="firstLine">The number of the first line, for errors.</param>
/// <param name="path">The file, for errors.</param>
/// <param name="syntax">How the rows differ from CSV.</param>
internal sealed partial class CsvTokenizer(
    Stream text, byte separator, long firstLine = 1, string path = "the file", RowSyntax syntax = RowSyntax.None)
{
    /// <summary>The maximum row length, in bytes. A longer row most likely has an unclosed quote.</summary>
    public const int MaxRowLength = 16 << 20;

    private const int MaxFields = 1_000_000;
    private const byte Quote = (byte)'"';
    private readonly int _quote = (syntax & RowSyntax.NoQuotes) != 0 ? -1 : Quote;
    private readonly bool _isCsv = (syntax & ~(RowSyntax.NoQuotes | RowSyntax.TrustedQuotes)) == 0;
    private readonly List<Field> _fields = [];
    private readonly byte[] _ends = (syntax & RowSyntax.Blanks) != 0 ? [.. " \t\n\r"u8] : [separator, (byte)'\n', (byte)'\r'];
    private byte[] _buffer = new byte[1 << 16];
    private byte[] _unquoted = new byte[256];
    private int _next;
    private int _length;
    private long _discarded;
    private bool _isEnd;
    private bool? _mayHaveLabel;

    /// <summary>Whether an unclosed quote is an ordinary character. Set for samples, which may be truncated.</summary>
    public bool IsLenient { get; init; }

    /// <summary>Returns true for a row that is to be skipped.</summary>
    public Func<CsvTokenizer, bool>? Skips { get; init; }

    /// <summary>The line of the last row with a quote that is still open at the end of the text.</summary>
    public long? OpenLine { get; private set; }

    /// <summary>How many fields the row has.</summary>
    public int Count => _fields.Count;

    /// <summary>The byte offset of the current row.</summary>
    public long Start { get; private set; }

    /// <summary>The byte offset of the next row.</summary>
    public long End => _discarded + _next;

    /// <summary>The number of the line that the row begins in.</summary>
    public long Line { get; private set; }

    /// <summary>The number of the line after the row.</summary>
    public long NextLine { get; private set; } = firstLine;

    /// <summary>The row as it is written. Valid until the next call.</summary>
    public ReadOnlySpan<byte> Row => _buffer.AsSpan((int)(Start - _discarded), (int)(End - Start));

    /// <summary>The text of a field, without its quotes. Valid until the next call.</summary>
    public ReadOnlySpan<byte> this[int index]
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get
        {
            var field = _fields[index];
            var content = _buffer.AsSpan(field.Start, field.Length);
            return field.HasQuotes ? Unquote(content) : content;
        }
    }

    /// <summary>The text of a field.</summary>
    public string Text(int index) => Encoding.UTF8.GetString(this[index]);

    /// <summary>Whether a field is in quotes, as the text cells of a workbook are.</summary>
    public bool IsQuoted(int index) => _fields[index].Start > 0 && _buffer[_fields[index].Start - 1] == _quote;

    /// <summary>Whether spaces were removed from a field without quotes.</summary>
    public bool IsPadded(int index)
    {
        var (start, length, _) = _fields[index];
        var followsSpace = start > 0 && _buffer[start - 1] == ' ';
        return followsSpace || (start + length < _length && _buffer[start + length] == ' ');
    }

    /// <summary>Whether the row has a field for each column, and only empty ones beyond them.</summary>
    public bool Fits(int width)
    {
        for (var column = width; column < Count; column++)
        {
            if (_fields[column].Length > 0)
                return false;
        }
        return Count >= width;
    }

    /// <summary>False if neither this row nor those around it have the label of a row of totals.</summary>
    public bool MayHaveLabel() => _mayHaveLabel ??= TotalsRow.MayHaveLabel(_buffer.AsSpan(0, _length));

    /// <summary>Refuses a row that does not fit the table.</summary>
    /// <exception cref="TableException">See <see cref="Fits"/>.</exception>
    public void ThrowIfRagged(int width)
    {
        if (!Fits(width))
            throw new TableException(RowFaults.Ragged(path, Line, Count, width)) { IsRagged = true };
    }

    /// <summary>Reads the next row that has any content, if only <c>""</c>; false at the end of the text.</summary>
    /// <exception cref="TableException">A quote is not closed or swallows rows, or a row is too long.</exception>
    public bool Read()
    {
        while (true)
        {
            Start = End;
            Line = NextLine;
            if (!ReadRow())
                return false;
            if (HasContent() && Skips?.Invoke(this) != true)
                return true;
        }
    }

    private bool HasContent()
    {
        for (var column = 0; column < Count; column++)
        {
            if (_fields[column].Length > 0 || IsQuoted(column))
                return true;
        }
        return false;
    }

    private void ThrowIfSwallowed(ReadOnlySpan<byte> row)
    {
        if (!IsLenient && (syntax & RowSyntax.TrustedQuotes) == 0 && QuotedLines.LookLikeRows(row, separator, Count))
            throw new TableException(RowFaults.SwallowedRows(path, Line)) { Option = ReadOption.Quoting };
    }

    private bool ReadRow()
    {
        while (true)
        {
            if (_next < _length && (_isCsv ? Parse() : ParseEdge()) is { } end)
            {
                var row = _buffer.AsSpan(_next, end - _next);
                var lines = row.Count((byte)'\n');
                if (lines > (row[^1] == '\n' ? 1 : 0))
                    ThrowIfSwallowed(row);
                // Lines of old Macintosh files end in a carriage return alone.
                NextLine += Math.Max(lines, row is [.., (byte)'\r'] ? 1 : 0);
                _next = end;
                return true;
            }
            if (_isEnd)
                return false;
            Fill();
        }
    }

    // Moves the partial current row to the front of the buffer, and reads more text.
    private void Fill()
    {
        var rest = _length - _next;
        if (rest >= MaxRowLength)
        {
            throw new TableException(
                $"Line {Line} of {path} is longer than {MaxRowLength >> 20} MiB. Look for a quote that is not closed.");
        }
        if (Count > MaxFields)
            throw new TableException($"Line {Line} of {path} has more than a million fields. Check its separator and line ends.");
        var buffer = rest > _buffer.Length / 2 ? new byte[2 * _buffer.Length] : _buffer;
        _buffer.AsSpan(_next, rest).CopyTo(buffer);
        _buffer = buffer;
        _discarded += _next;
        (_next, _length) = (0, rest);
        // A long row is parsed again after each read, so the reads must grow with it.
        var read = text.ReadAtLeast(_buffer.AsSpan(_length), Math.Clamp(rest, 1, _buffer.Length - _length), throwOnEndOfStream: false);
        _isEnd = read == 0;
        _length += read;
        _mayHaveLabel = null;
    }

    // Finds the fields of the row at _next. Returns where the next row begins, or null if the buffer ends before this one does.
    private int? Parse()
    {
        _fields.Clear();
        var all = _buffer.AsSpan(0, _length);
        for (var place = AddSimple(all); ; place++)
        {
            while (place < _length && all[place] == ' ' && separator != ' ')
                place++;
            if (place < _length && all[place] == _quote)
            {
                if (ParseQuoted(place) is not { } after)
                    return null;
                place = after;
            }
            else
            {
                place = AddPlain(place);
            }

            if (place == _length)
                return _isEnd ? place : null;
            if (all[place] == separator)
                continue;
            if (all[place] == '\n')
                return place + 1;
            // CRLF is a single line ending.
            if (place + 1 == _length && !_isEnd)
                return null;
            return place + 1 < _length && all[place + 1] == '\n' ? place + 2 : place + 1;
        }
    }

    // Adds the fields that end before the row's first quote, space or line end, many bytes at a time. Returns where the next field begins.
    private int AddSimple(ReadOnlySpan<byte> all)
    {
        var start = _next;
        for (var at = start; Vector128.IsHardwareAccelerated && at + Vector128<byte>.Count <= all.Length; at += Vector128<byte>.Count)
        {
            var bytes = Vector128.Create(all[at..]);
            var separators = Vector128.Equals(bytes, Vector128.Create(separator)).ExtractMostSignificantBits();
            var others = Vector128.LessThanOrEqual(bytes, Vector128.Create(Quote)).ExtractMostSignificantBits() & ~separators;
            for (separators &= others ^ (others - 1); separators != 0; separators &= separators - 1)
            {
                var end = at + BitOperations.TrailingZeroCount(separators);
                _fields.Add(new Field(start, end - start, false));
                start = end + 1;
            }
            if (others != 0)
                break;
        }
        return start;
    }

    // Returns where the field ends.
    private int AddPlain(int start)
    {
        var length = _buffer.AsSpan(start, _length - start).IndexOfAny(_ends);
        if (length < 0)
            length = _length - start;
        _fields.Add(new Field(start, _buffer.AsSpan(start, length).TrimEnd((byte)' ').Length, false));
        return start + length;
    }

    private int? ParseQuoted(int start)
    {
        var hasQuotes = false;
        for (var place = start + 1; ; place++)
        {
            var quote = _buffer.AsSpan(place, _length - place).IndexOf(Quote);
            if (quote < 0)
            {
                if (!_isEnd)
                    return null;
                OpenLine = Line;
                return AddUnclosed(start);
            }
            place += quote;
            if (place + 1 < _length && _buffer[place + 1] == Quote)
            {
                hasQuotes = true;
                place++;
                continue;
            }

            var after = place + 1;
            while (after < _length && _buffer[after] == ' ' && separator != ' ')
                after++;
            if (after == _length && !_isEnd)
                return null;
            if (after < _length && !_ends.AsSpan().Contains(_buffer[after]))
            {
                // In "Big" Joe the quotes are ordinary characters. A quote in a later line opens another field.
                return _buffer.AsSpan(start, place - start).ContainsAny((byte)'\n', (byte)'\r') ? AddUnclosed(start) : AddPlain(start);
            }
            _fields.Add(new Field(start + 1, place - start - 1, hasQuotes));
            return after;
        }
    }

    private int AddUnclosed(int start) => IsLenient
        ? AddPlain(start)
        : throw new TableException(RowFaults.OpenQuote(path, Line + _buffer.AsSpan(_next, start - _next).Count((byte)'\n')))
        {
            Option = ReadOption.Quoting,
        };

    private ReadOnlySpan<byte> Unquote(ReadOnlySpan<byte> content)
    {
        if (_unquoted.Length < content.Length)
            _unquoted = new byte[content.Length];
        var length = 0;
        for (var i = 0; i < content.Length; i++)
        {
            _unquoted[length++] = content[i];
            if (content[i] == Quote)
                i++;
        }
        return _unquoted.AsSpan(0, length);
    }

    private readonly record struct Field(int Start, int Length, bool HasQuotes);
}
