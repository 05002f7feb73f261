using System.Buffers;
using Cluster.Formats;
using Cluster.Silo.Stores;

namespace Cluster.Silo.Files;

/// <summary>
/// The bytes of the lines that start within a file range. In UTF-16 and UTF-32, the range is aligned to code units. Data appended after the
/// job was planned is not read.
/// </summary>
internal sealed class RangeStream : ReadStream
{
    private const int ScanBytes = 16 * 1024;
    private readonly InputFile _file;
    private readonly byte[] _lineFeed;
    private readonly long _start;
    private readonly long _end;
    private readonly long _markBytes;
    private readonly Stream _bytes;
    private long _position = -1;
    private bool _done;

    /// <exception cref="InputException">The file cannot be opened.</exception>
    public RangeStream(FileRange range)
    {
        _file = range.File;
        var format = _file.Format;
        _lineFeed = format.CanSplit ? format.LineFeed : [];
        _markBytes = format.IsCompressed ? 0 : format.MarkBytes;
        _start = Align(range.Start);
        _end = Align(range.End);
        _bytes = _file.OpenUnbuffered();
    }

    /// <summary>The file offset of the next read.</summary>
    public override long Position
    {
        get => Math.Max(_position, _start);
        set => throw new NotSupportedException();
    }

    /// <summary>Whether the caller intends to read the whole range, and not just its beginning.</summary>
    public bool IsReadToEnd { get; init; }

    private int Unit => Math.Max(1, _lineFeed.Length);

    /// <summary>Fills the buffer, which must hold a character; less is read only where the lines end.</summary>
    public override int Read(Span<byte> buffer)
    {
        if (_position < 0)
        {
            Begin();
            if (IsReadToEnd && _bytes is StoreReader stored)
            {
                // The last read fills its buffer beyond the range.
                stored.Expect(_position, _end - _position + buffer.Length);
            }
        }

        var wanted = (int)Math.Min(buffer.Length / Unit * Unit, _file.Length - _position);
        if (_done || wanted == 0)
            return 0;

        var read = Fill(buffer[..wanted], _position);
        if (_end < _file.Length && _position + read >= _end)
        {
            // The last line owned is the one that holds the range's last character.
            var from = (int)Math.Max(0, _end - Unit - _position);
            var lineFeed = IndexOfLineFeed(buffer[from..read]);
            if (lineFeed >= 0)
            {
                read = from + lineFeed + Unit;
                _done = true;
            }
        }

        _position += read;
        return read;
    }

    /// <summary>Whether the file's text is empty or ends in a line feed.</summary>
    public bool FileEndsLine()
    {
        if (_file.Length <= _markBytes)
            return true;

        Span<byte> last = stackalloc byte[Unit];
        return _file.Length >= Unit && Fill(last, _file.Length - Unit) == Unit && last.SequenceEqual(_lineFeed);
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            _bytes.Dispose();

        base.Dispose(disposing);
    }

    /// <summary>
    /// Finds the range's first line. The scan for a line feed starts one character early, so that the range owns a line that starts exactly
    /// at its first byte.
    /// </summary>
    private void Begin()
    {
        _position = _start == 0 ? _markBytes : _start - Unit;
        _done = _start == _end;
        if (_start == 0 || _done)
            return;

        var buffer = ArrayPool<byte>.Shared.Rent(ScanBytes);
        try
        {
            while (_position + Unit < _end)
            {
                var read = Fill(buffer.AsSpan(0, (int)Math.Min(ScanBytes, _end - Unit - _position)), _position);
                var lineFeed = IndexOfLineFeed(buffer.AsSpan(0, read));
                if (lineFeed >= 0)
                {
                    _position += lineFeed + Unit;
                    return;
                }

                _position += read;
            }

            _done = true;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    private long Align(long offset) => offset >= _file.Length ? _file.Length : offset / Unit * Unit;

    private int IndexOfLineFeed(ReadOnlySpan<byte> text)
    {
        if (_lineFeed.Length == 1)
            return text.IndexOf(_lineFeed[0]);

        for (var from = 0; from < text.Length;)
        {
            var found = text[from..].IndexOf(_lineFeed);
            if (found < 0)
                return -1;

            // The bytes of two adjacent characters may look like a line feed.
            if ((from + found) % Unit == 0)
                return from + found;

            from += found + 1;
        }

        return -1;
    }

    private int Fill(Span<byte> buffer, long offset)
    {
        var filled = 0;
        while (filled < buffer.Length)
        {
            int read;
            try
            {
                _bytes.Position = offset + filled;
                read = _bytes.Read(buffer[filled..]);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                throw InputFile.Unreadable(_file.Path, e);
            }

            if (read == 0)
            {
                throw new InputException(
                    $"The input file {_file.Path} became shorter while the job ran: it had {_file.Length:N0} bytes. "
                    + $"Run the job again once the file stops changing.");
            }

            filled += read;
        }

        return filled;
    }
}
