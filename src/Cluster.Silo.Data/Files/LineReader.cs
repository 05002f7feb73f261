using Cluster.Formats;
using Cluster.Silo.Files.Records;

namespace Cluster.Silo.Files;

/// <summary>
/// Reads the lines that a range of a file owns, as UTF-8, in chunks of whole lines. The buffer grows to hold a line that is longer than it.
/// Not thread-safe.
/// </summary>
internal sealed class LineReader : IDisposable
{
    private const byte LineFeed = (byte)'\n';
    private readonly FileRange _range;
    private readonly int _maxLineBytes;
    private readonly RangeStream _lines;
    private readonly Stream _text;
    private byte[] _buffer;

    // _buffer[_from.._to] holds the bytes that were read but not yet returned.
    private int _from;
    private int _to;
    private bool _ended;
    private byte? _last;

    /// <param name="range">The range.</param>
    /// <param name="bufferBytes">The usual length of a chunk.</param>
    /// <param name="maxLineBytes">The limit of a line.</param>
    /// <param name="takesAnyBytes">Whether a file that needs no decoding is passed on even if it is not text.</param>
    /// <exception cref="InputException">The file cannot be opened, or has changed since the job was planned.</exception>
    public LineReader(FileRange range, int bufferBytes, int maxLineBytes, bool takesAnyBytes = false)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(bufferBytes, 1);
        _range = range;
        _maxLineBytes = maxLineBytes;
        range.File.ThrowIfChanged();
        _lines = new RangeStream(range) { IsReadToEnd = true };
        _text = TextStream.Open(range, _lines);
        if (!takesAnyBytes || range.File.Format.IsDecoded)
            _text = range.File.Format.Validate(_text, range.File.Path, () => LineNumbers.Before(range, maxLineBytes));

        _buffer = new byte[bufferBytes];
    }

    /// <summary>The number of file bytes consumed since the start of the range.</summary>
    public long BytesRead => _lines.Position - _range.Start;

    /// <summary>The next chunk, valid until the next call; false at the end of the range.</summary>
    /// <exception cref="TableException">The text is not valid, or cannot be decompressed.</exception>
    public bool TryRead(out ReadOnlySpan<byte> lines)
    {
        while (!_ended)
        {
            var length = Fill();
            if (length > 0)
            {
                lines = _buffer.AsSpan(_from, length);
                _from += length;
                _last = lines[^1];
                return true;
            }
        }

        lines = default;
        return false;
    }

    /// <summary>Call it after the last chunk: throws when the file changed while it was read.</summary>
    public void ThrowIfChanged() => _range.File.ThrowIfChanged();

    /// <summary>
    /// Call it after the last chunk of the range that ends the file. True when the text is empty or ends in LF, so that the line after its
    /// last LF is empty.
    /// </summary>
    public bool LastLineIsEmpty() =>
        _last is { } last ? last == LineFeed : !_range.File.Format.CanSplit || _lines.FileEndsLine();

    public void Dispose() => _text.Dispose();

    /// <summary>Reads until the buffer is full, and returns the length of the whole lines in it.</summary>
    private int Fill()
    {
        if (_from > 0)
        {
            _buffer.AsSpan(_from, _to - _from).CopyTo(_buffer);
            _to -= _from;
            _from = 0;
        }
        else if (_to == _buffer.Length)
        {
            Grow();
        }

        // The remainder of the last chunk contains no line feed.
        var before = _to;
        _to += _text.ReadAtLeast(_buffer.AsSpan(before), _buffer.Length - before, throwOnEndOfStream: false);
        if (_to < _buffer.Length)
        {
            _ended = true;
            return _to;
        }

        var lineFeed = _buffer.AsSpan(before, _to - before).LastIndexOf(LineFeed);
        return lineFeed < 0 ? 0 : before + lineFeed + 1;
    }

    private void Grow()
    {
        if (_buffer.Length >= _maxLineBytes)
        {
            var place = _range.File.Format.IsPlain ? $", at byte {_lines.Position - _to:N0}" : "";
            throw new InputException(
                $"The input file {_range.File.Path} has a line longer than {_maxLineBytes:N0} bytes{place}. "
                + "Break the line, or raise Cluster:Data:MaxLineBytes on the silos.");
        }

        Array.Resize(ref _buffer, (int)Math.Min(_maxLineBytes, _buffer.Length * 2L));
    }
}
