using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Text;

namespace Cluster.Silo.Registers.Layout;

/// <summary>Reads the format of <see cref="ByteWriter"/>.</summary>
internal ref struct ByteReader(ReadOnlySpan<byte> bytes)
{
    private ReadOnlySpan<byte> _left = bytes;

    public readonly bool IsAtEnd => _left.IsEmpty;

    public byte ReadByte() => Take(1)[0];

    public bool ReadBoolean() => ReadByte() != 0;

    public long ReadInt64() => BinaryPrimitives.ReadInt64LittleEndian(Take(sizeof(long)));

    public long ReadCompactInt64()
    {
        var value = 0UL;
        for (var shift = 0; shift < 64; shift += 7)
        {
            var next = ReadByte();
            value |= (ulong)(next & 0x7F) << shift;
            if (next < 0x80)
                return (long)value;
        }

        throw new FormatException("A number takes more than ten bytes.");
    }

    public int ReadCompactInt32()
    {
        var value = ReadCompactInt64();
        return value is >= 0 and <= uint.MaxValue ? (int)(uint)value : throw new FormatException($"{value} is not a 32-bit number.");
    }

    public string ReadString() => Encoding.UTF8.GetString(Take(ReadCompactInt32()));

    /// <summary>Reads a length-prefixed byte array, which may be null.</summary>
    public byte[]? ReadBytes()
    {
        var length = ReadCompactInt32();
        return length < 0 ? null : Take(length).ToArray();
    }

    /// <summary>Reads length-prefixed bytes without copying. Returns false for null.</summary>
    public bool TryReadBytes(out ReadOnlySpan<byte> value)
    {
        var length = ReadCompactInt32();
        value = length < 0 ? default : Take(length);
        return length >= 0;
    }

    /// <exception cref="FormatException">Too few bytes remain.</exception>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private ReadOnlySpan<byte> Take(int count)
    {
        if ((uint)count > (uint)_left.Length)
            throw Truncated(count, _left.Length);
        var taken = _left[..count];
        _left = _left[count..];
        return taken;
    }

    private static FormatException Truncated(int count, int left) => new($"Truncated data: expected {count} bytes, but found {left}.");
}
