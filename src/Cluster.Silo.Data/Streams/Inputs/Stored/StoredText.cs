using Cluster.Silo.Files;

namespace Cluster.Silo.Streams.Inputs.Stored;

/// <summary>The text of one version of a stored file, in UTF-8, with a look-ahead. Its methods block.</summary>
internal sealed class StoredText : IDisposable
{
    public const int ChunkBytes = 64 * 1024;

    private readonly Stream _text;
    private byte[] _buffer = [];
    private int _from;
    private int _to;

    /// <summary>Opens the text at a position if the file can seek there, and otherwise at its start.</summary>
    public StoredText(InputFile file, StoredPosition wanted)
    {
        var canSeek = file.Version == wanted.Version && file.Format.IsPlain && wanted is { At: > 0, IsCut: false };
        var range = new FileRange(file, canSeek ? wanted.At + file.Format.MarkBytes : 0, file.Length);
        _text = TextStream.Open(range, new RangeStream(range));
        Position = canSeek ? wanted : new StoredPosition { Version = file.Version };
    }

    public StoredPosition Position { get; private set; }

    /// <summary>The next bytes, valid until the next call. Fewer than asked for only at the end of the text.</summary>
    public ReadOnlySpan<byte> Peek(int length)
    {
        if (_to - _from < length)
        {
            var unread = _buffer.AsSpan(_from.._to);
            _buffer = _buffer.Length < length ? new byte[length] : _buffer;
            unread.CopyTo(_buffer);
            (_from, _to) = (0, unread.Length);
            _to += _text.ReadAtLeast(_buffer.AsSpan(_to), length - _to, throwOnEndOfStream: false);
        }

        return _buffer.AsSpan(_from, Math.Min(length, _to - _from));
    }

    /// <summary>Moves past bytes that <see cref="Peek"/> returned.</summary>
    public void Advance(int length)
    {
        Position = Position.After(_buffer.AsSpan(_from, length));
        _from += length;
    }

    /// <summary>Moves to a position, which may be of another version. Returns whether the same lines lead up to it.</summary>
    public bool TrySkipTo(StoredPosition wanted)
    {
        while (Peek((int)Math.Min(ChunkBytes, wanted.At - Position.At)).Length is > 0 and var length)
            Advance(length);

        if (Position.At != wanted.At || Position.Checksum != wanted.Checksum
            || (wanted.IsCut && Peek(2) is not ([] or [(byte)'\n', ..] or [(byte)'\r', (byte)'\n'])))
        {
            return false;
        }

        if (wanted.IsCut)
            SkipLine();

        return true;
    }

    public void SkipLine()
    {
        for (var end = 0; end == 0 && Peek(ChunkBytes) is { IsEmpty: false } text;)
        {
            end = text.IndexOf((byte)'\n') + 1;
            Advance(end > 0 ? end : text.Length);
        }
    }

    public void Dispose() => _text.Dispose();
}
