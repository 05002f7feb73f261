using System.Buffers.Text;
using System.Text;
using Cluster.Data.Pipelines;

namespace Cluster.Streams.Pipelines;

/// <summary>
/// Reads and writes a row of UTF-8 values. Each value begins with a count: 0 for NULL, 1 for a value that an update did not repeat, and
/// otherwise its length plus 2. Streams store this format.
/// </summary>
internal ref struct TextValues(ReadOnlySpan<byte> row)
{
    public const byte Null = 0, Unchanged = 1;
    private const int Empty = 2;

    private ReadOnlySpan<byte> _rest = row;

    /// <summary>The current value with its count.</summary>
    public ReadOnlySpan<byte> Encoded { get; private set; }

    public ReadOnlySpan<byte> Text { get; private set; }

    public readonly bool HasText => Encoded[0] >= Empty;

    public readonly bool IsUnchanged => Encoded[0] == Unchanged;

    public static void Write(RowWriter to, ReadOnlySpan<byte> text)
    {
        to.WriteCount(text.Length + Empty);
        to.Write(text);
    }

    public static void Write(RowWriter to, string? text)
    {
        to.WriteCount(text is null ? Null : Encoding.UTF8.GetByteCount(text) + Empty);
        to.WriteText(text ?? "");
    }

    /// <summary>Returns a row with one more value at its start.</summary>
    public static byte[] Prepend(ReadOnlySpan<byte> text, ReadOnlySpan<byte> row)
    {
        if (text.Length + Empty <= sbyte.MaxValue)
            return [(byte)(text.Length + Empty), .. text, .. row];

        var head = new RowWriter();
        head.WriteCount(text.Length + Empty);
        return [.. head.Written, .. text, .. row];
    }

    /// <inheritdoc cref="Prepend(ReadOnlySpan{byte}, ReadOnlySpan{byte})"/>
    public static byte[] Prepend(long number, ReadOnlySpan<byte> row)
    {
        Span<byte> text = stackalloc byte[20];
        Utf8Formatter.TryFormat(number, text, out var length);
        return Prepend(text[..length], row);
    }

    public static ReadOnlySpan<byte> First(ReadOnlySpan<byte> row)
    {
        var values = new TextValues(row);
        values.MoveNext();
        return values.Text;
    }

    /// <summary>The first value as a number, or the highest number if it is NULL.</summary>
    public static long TimeOf(ReadOnlySpan<byte> row) => Utf8Parser.TryParse(First(row), out long time, out _) ? time : long.MaxValue;

    public static ReadOnlySpan<byte> Skip(ReadOnlySpan<byte> row, int count = 1)
    {
        var values = new TextValues(row);
        for (; count > 0; count--)
            values.MoveNext();

        return values._rest;
    }

    public bool MoveNext()
    {
        if (_rest.IsEmpty)
            return false;

        var (count, at) = (0, 0);
        do
            count |= (_rest[at] & 0x7F) << (7 * at);
        while (_rest[at++] > 0x7F);

        Encoded = _rest[..(at + Math.Max(0, count - Empty))];
        Text = Encoded[at..];
        _rest = _rest[Encoded.Length..];
        return true;
    }
}
