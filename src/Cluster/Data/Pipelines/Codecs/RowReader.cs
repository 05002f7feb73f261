using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Text;

namespace Cluster.Data.Pipelines;

/// <summary>Reads the output of a <see cref="RowWriter"/>. Not thread-safe.</summary>
internal sealed class RowReader
{
    private byte[] _buffer = [];
    private int _length;

    public int Position { get; set; }

    public bool IsAtEnd => Position == _length;

    public ReadOnlySpan<byte> Rest => _buffer.AsSpan(Position, _length - Position);

    /// <summary>Reads an array in place. <see cref="Load"/> would overwrite it.</summary>
    public static RowReader Over(byte[] bytes) => new() { _buffer = bytes, _length = bytes.Length };

    /// <summary>Resets the reader to a copy of these bytes.</summary>
    public void Load(ReadOnlySpan<byte> bytes)
    {
        if (_buffer.Length < bytes.Length)
            _buffer = new byte[bytes.Length * 2];

        bytes.CopyTo(_buffer);
        _length = bytes.Length;
        Position = 0;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public byte ReadByte() => Position < _length ? _buffer[Position++] : throw Damaged();

    /// <summary>Skips the next byte if it is 0.</summary>
    public bool TrySkipZero() => Rest is [0, ..] && ReadByte() == 0;

    public ReadOnlySpan<byte> Read(int bytes) => Take(bytes);

    public ReadOnlySpan<byte> ReadRest() => Take(_length - Position);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ulong ReadWord(int bytes)
    {
        if (bytes == sizeof(ulong))
            return BinaryPrimitives.ReadUInt64BigEndian(Take(bytes));

        ulong value = 0;
        foreach (var part in Take(bytes))
            value = (value << 8) | part;

        return value;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public int ReadCount()
    {
        uint value = 0;
        for (var shift = 0; ; shift += 7)
        {
            var part = ReadByte();
            value |= (uint)(part & 0x7F) << shift;
            if (part < 0x80)
                return (int)value;
        }
    }

    /// <summary>Decodes the bytes of <see cref="RowWriter.WriteExactText"/>.</summary>
    public static string TextOf(ReadOnlySpan<byte> bytes)
    {
        var (text, done) = ((StringBuilder?)null, 0);
        for (var at = bytes.IndexOf((byte)0xED); at >= 0 && at < bytes.Length - 2; at++)
        {
            if (bytes[at..] is [0xED, >= 0xA0 and < 0xC0 and var middle, >= 0x80 and < 0xC0 and var last, ..])
            {
                (text ??= new()).Append(Encoding.UTF8.GetString(bytes[done..at]))
                    .Append((char)(0xD000 | ((middle & 63) << 6) | (last & 63)));
                done = at + 3;
            }
        }

        return text?.ToString() + Encoding.UTF8.GetString(bytes[done..]);
    }

    /// <summary>Returns the bytes before the next delimiter, and skips the delimiter.</summary>
    public ReadOnlySpan<byte> ReadUntil(byte value)
    {
        var found = Rest.IndexOf(value);
        var bytes = Take(found < 0 ? throw Damaged() : found);
        Position++;
        return bytes;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private ReadOnlySpan<byte> Take(int bytes)
    {
        if (bytes < 0 || bytes > _length - Position)
            throw Damaged();

        Position += bytes;
        return _buffer.AsSpan(Position - bytes, bytes);
    }

    private static InvalidDataException Damaged() => new("A row is truncated or damaged.");
}
