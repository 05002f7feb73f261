using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Text;

namespace Cluster.Silo.Registers.Layout;

/// <summary>Reads the format of <see cref="ByteWriter"/>.</summary>
internal ref struct ByteReader(ReadOnlySpan<byte> bytes)
{
    private const int MaxNumberLength = 10;

    private ReadOnlySpan<byte> _left = bytes;

    public readonly bool IsAtEnd => _left.IsEmpty;

    public readonly ReadOnlySpan<byte> Rest => _left;

    public byte ReadByte() => Take(1)[0];

    public bool ReadBoolean() => ReadByte() != 0;

    public long ReadInt64() => BinaryPrimitives.ReadInt64LittleEndian(Take(sizeof(long)));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public long ReadCompactInt64() => _left is [< 0x80, ..] ? Take(1)[0] : ReadLongCompact();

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

    private long ReadLongCompact()
    {
        var left = _left;
        var value = 0UL;
        for (var index = 0; index < left.Length && index < MaxNumberLength; index++)
        {
            value |= (ulong)(left[index] & 0x7F) << (7 * index);
            if (left[index] < 0x80)
            {
                _left = left[(index + 1)..];
                return (long)value;
            }
        }

        throw left.Length < MaxNumberLength ? Truncated(left.Length + 1, left.Length) : new("A number takes more than ten bytes.");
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
