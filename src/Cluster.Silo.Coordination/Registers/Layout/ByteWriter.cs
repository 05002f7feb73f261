using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Text;

namespace Cluster.Silo.Registers.Layout;

/// <summary>
/// Writes values to a growable, reusable buffer, in the format of a UTF-8 <see cref="BinaryWriter"/>. Not thread-safe.
/// </summary>
internal sealed class ByteWriter(int capacity = ByteWriter.InitialCapacity)
{
    private const int InitialCapacity = 1 << 10;
    private const int MaxNumberLength = 10;

    /// <summary>The maximum buffer size kept for reuse, so that one large value does not retain memory.</summary>
    private const int KeptBytes = 1 << 20;

    private byte[] _buffer = new byte[Math.Max(capacity, InitialCapacity)];

    public int Length { get; private set; }

    public ReadOnlySpan<byte> Written => _buffer.AsSpan(0, Length);

    public void Clear()
    {
        if (_buffer.Length > KeptBytes)
            _buffer = new byte[KeptBytes];
        Length = 0;
    }

    public void Write(byte value) => Take(1)[0] = value;

    public void Write(bool value) => Write(value ? (byte)1 : (byte)0);

    public void Write(long value) => BinaryPrimitives.WriteInt64LittleEndian(Take(sizeof(long)), value);

    /// <summary>Writes a 7-bit encoded integer, which is short for small nonnegative values.</summary>
    public void WriteCompact(long value)
    {
        var room = Room(MaxNumberLength);
        var (left, count) = ((ulong)value, 0);
        for (; left >= 0x80; left >>= 7)
            room[count++] = (byte)(left | 0x80);
        room[count] = (byte)left;
        Length += count + 1;
    }

    /// <summary>As <see cref="WriteCompact(long)"/>; negative values take five bytes.</summary>
    public void WriteCompact(int value) => WriteCompact((long)(uint)value);

    public void Write(string value)
    {
        var bytes = Encoding.UTF8.GetByteCount(value);
        WriteCompact(bytes);
        Encoding.UTF8.GetBytes(value, Take(bytes));
    }

    /// <summary>Writes a length-prefixed byte array. Null has the length -1.</summary>
    public void Write(byte[]? value)
    {
        WriteCompact(value?.Length ?? -1);
        WriteBytes(value);
    }

    /// <summary>Writes bytes without a length prefix.</summary>
    public void WriteBytes(ReadOnlySpan<byte> bytes) => bytes.CopyTo(Take(bytes.Length));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private Span<byte> Take(int bytes)
    {
        var taken = Room(bytes);
        Length += bytes;
        return taken;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private Span<byte> Room(int bytes)
    {
        if (_buffer.Length - Length < bytes)
            Grow(bytes);
        return _buffer.AsSpan(Length, bytes);
    }

    private void Grow(int bytes) => Array.Resize(ref _buffer, Math.Max(_buffer.Length * 2, Length + bytes));
}
