using System.Buffers.Binary;
using System.Text;
using System.Text.Unicode;

namespace Cluster.PgWire;

/// <summary>Reads the big-endian fields of a message or binary value. Malformed input throws <see cref="PgException"/>.</summary>
internal sealed class ByteReader(ReadOnlyMemory<byte> bytes)
{
    private ReadOnlyMemory<byte> _rest = bytes;

    public int Remaining => _rest.Length;

    public ReadOnlyMemory<byte> Rest => _rest;

    public ReadOnlyMemory<byte> Bytes(int count)
    {
        if ((uint)count > Remaining)
            throw Malformed("a field is longer than the message");

        var taken = _rest[..count];
        _rest = _rest[count..];
        return taken;
    }

    public byte Byte() => Bytes(1).Span[0];

    public short Int16() => BinaryPrimitives.ReadInt16BigEndian(Bytes(2).Span);

    public int Int32() => BinaryPrimitives.ReadInt32BigEndian(Bytes(4).Span);

    public long Int64() => BinaryPrimitives.ReadInt64BigEndian(Bytes(8).Span);

    /// <summary>Reads a value that follows its length. A length of -1 means NULL.</summary>
    public ByteReader? Value() => Int32() is not -1 and var length ? new ByteReader(Bytes(length)) : null;

    /// <summary>Reads a string that ends with a zero byte.</summary>
    public string String()
    {
        var text = Text(_rest.Span.IndexOf((byte)0));
        Byte();
        return text;
    }

    public string Text(int length)
    {
        var text = Bytes(length).Span;
        CheckText(text);
        return Encoding.UTF8.GetString(text);
    }

    public static void CheckText(ReadOnlySpan<byte> text)
    {
        if (!Utf8.IsValid(text) || text.Contains((byte)0))
            throw new PgException(SqlState.InvalidCharacter, "A string is not valid UTF-8, or has a zero byte. Send bytes as bytea.");
    }

    /// <summary>Reads items that follow their 16-bit count.</summary>
    public List<T> List<T>(Func<T> read) => List((ushort)Int16(), read);

    /// <summary>The list grows as items are read, so a false count allocates nothing.</summary>
    public static List<T> List<T>(int count, Func<T> read)
    {
        var items = new List<T>();
        while (items.Count != count)
            items.Add(read());

        return items;
    }

    public void End()
    {
        if (Remaining > 0)
            throw Malformed("bytes follow the last field");
    }

    public static PgException Malformed(string reason) =>
        new(SqlState.ProtocolViolation, $"The client sent a malformed message: {reason}.");
}
