using System.Buffers;
using System.Text;

namespace Cluster.Formats;

/// <summary>Passes text on without a copy, and refuses it at its first invalid line. See <see cref="TextFormat.ValidLength"/>.</summary>
/// <param name="text">Decoded text.</param>
/// <param name="format">The format that it was decoded from.</param>
/// <param name="refusal">Returns the error for a line. The first one of this text is 1.</param>
internal sealed class ValidText(Stream text, TextFormat format, Func<long, string> refusal) : ReadStream
{
    /// <summary>The character in which the last read ended.</summary>
    private readonly byte[] _cut = new byte[4];
    private int _cutLength;
    private long _lineFeeds;
    private long _returns;

    /// <exception cref="TableException">The text is not valid.</exception>
    public override int Read(Span<byte> buffer)
    {
        var read = text.Read(buffer);
        var rest = buffer[..read];
        for (; !rest.IsEmpty && IsCut(_cut.AsSpan(0, _cutLength)); rest = rest[1..])
            _cut[_cutLength++] = rest[0];

        var isEnd = read == 0 && !buffer.IsEmpty;
        if (!isEnd && IsCut(_cut.AsSpan(0, _cutLength)))
            return read;

        Check(_cut.AsSpan(0, _cutLength));
        Rune.DecodeLastFromUtf8(rest, out _, out var last);
        _cutLength = IsCut(rest[^last..]) ? last : 0;
        rest[^_cutLength..].CopyTo(_cut);
        Check(rest[..^_cutLength]);
        return read;
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            text.Dispose();
        base.Dispose(disposing);
    }

    private static bool IsCut(ReadOnlySpan<byte> character) =>
        !character.IsEmpty && Rune.DecodeFromUtf8(character, out _, out _) == OperationStatus.NeedMoreData;

    private void Check(ReadOnlySpan<byte> characters)
    {
        var valid = characters[..format.ValidLength(characters)];
        _lineFeeds += valid.Count((byte)'\n');

        // Lines of old Macintosh files end in a carriage return alone.
        _returns = _lineFeeds == 0 ? _returns + valid.Count((byte)'\r') : 0;
        if (valid.Length < characters.Length)
            throw new TableException(refusal(_lineFeeds + _returns + 1)) { IsNotText = true };
    }
}
