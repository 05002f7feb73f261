using System.Buffers;
using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Unicode;

namespace Cluster.Data.Pipelines;

/// <summary>A buffer for encoding keys and rows. Not thread-safe.</summary>
internal sealed class RowWriter
{
    private const int MaxVarintBytes = 5;
    private const int ShortText = 16;
    private byte[] _buffer = new byte[256];

    /// <summary>The number of bytes written. Reduce it to truncate the buffer.</summary>
    public int Length { get; set; }

    public ReadOnlySpan<byte> Written => _buffer.AsSpan(0, Length);

    public void Write(byte value)
    {
        Reserve(1);
        _buffer[Length++] = value;
    }

    public void Overwrite(int position, byte value) => _buffer[position] = value;

    public void Write(ReadOnlySpan<byte> bytes)
    {
        Reserve(bytes.Length);
        bytes.CopyTo(_buffer.AsSpan(Length));
        Length += bytes.Length;
    }

    /// <summary>Writes another writer's contents, prefixed by their length.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void WriteCounted(RowWriter other)
    {
        WriteCount(other.Length);
        if (other.Length > sizeof(ulong))
        {
            Write(other.Written);
            return;
        }

        // One move, without a call. The bytes beyond the length are overwritten later.
        Reserve(sizeof(ulong));
        other._buffer.AsSpan(0, sizeof(ulong)).CopyTo(_buffer.AsSpan(Length));
        Length += other.Length;
    }

    /// <summary>Writes the low bytes of a number in big-endian order, so that the bytes sort numerically.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void WriteWord(ulong value, int bytes)
    {
        Reserve(sizeof(ulong));
        BinaryPrimitives.WriteUInt64BigEndian(_buffer.AsSpan(Length), bytes == 0 ? 0 : value << (8 * (sizeof(ulong) - bytes)));
        Length += bytes;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void WriteCount(int value)
    {
        Reserve(MaxVarintBytes);
        var rest = (uint)value;
        while (rest >= 0x80)
        {
            _buffer[Length++] = (byte)(rest | 0x80);
            rest >>= 7;
        }

        _buffer[Length++] = (byte)rest;
    }

    /// <summary>Writes a number in a variable-length, order-preserving encoding.</summary>
    public void WriteNumber(ulong value)
    {
        var bytes = sizeof(ulong) - (BitOperations.LeadingZeroCount(value) / 8);
        Write((byte)bytes);
        WriteWord(value, bytes);
    }

    /// <summary>
    /// Writes bytes in a self-delimiting, order-preserving encoding. Each NUL is followed by FF, and two NULs mark the end.
    /// </summary>
    public void WriteEnded(ReadOnlySpan<byte> bytes)
    {
        for (var nul = bytes.IndexOf((byte)0); nul >= 0; nul = bytes.IndexOf((byte)0))
        {
            Write(bytes[..(nul + 1)]);
            Write((byte)0xFF);
            bytes = bytes[(nul + 1)..];
        }

        Write(bytes);
        WriteWord(0, 2);
    }

    /// <summary>Writes text as UTF-8, without its length.</summary>
    public void WriteText(string text)
    {
        if (text.Length <= ShortText)
        {
            // Most keys are short and ASCII, and the encoder takes longer to start than to copy them.
            Reserve(ShortText);
            var to = _buffer.AsSpan(Length, text.Length);
            var all = 0;
            for (var index = 0; index < text.Length; index++)
            {
                all |= text[index];
                to[index] = (byte)text[index];
            }

            if (all < 0x80)
            {
                Length += text.Length;
                return;
            }
        }

        Reserve(Encoding.UTF8.GetMaxByteCount(text.Length));
        Length += Encoding.UTF8.GetBytes(text, _buffer.AsSpan(Length));
    }

    /// <summary>Like <see cref="WriteText"/>, but half a surrogate pair is encoded as if it were a character, and not as U+FFFD.</summary>
    public void WriteExactText(string text)
    {
        var start = Length;
        WriteText(text);
        if (Length - start == text.Length || !text.AsSpan().ContainsAnyInRange('\uD800', '\uDFFF'))
            return;

        // U+FFFD takes three bytes as well, so each half overwrites its replacement.
        var rest = text.AsSpan();
        var to = _buffer.AsSpan(start, Length - start);
        while (Utf8.FromUtf16(rest, to, out var read, out var written, replaceInvalidSequences: false) == OperationStatus.InvalidData)
        {
            ReadOnlySpan<byte> half = [0xED, (byte)(0x80 | ((rest[read] >> 6) & 63)), (byte)(0x80 | (rest[read] & 63))];
            half.CopyTo(to[written..]);
            rest = rest[(read + 1)..];
            to = to[(written + 3)..];
        }
    }

    /// <summary>Complements the bytes from an offset to the end, which reverses their sort order.</summary>
    public void Invert(int from)
    {
        foreach (ref var value in _buffer.AsSpan(from, Length - from))
            value = (byte)~value;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void Reserve(int bytes)
    {
        if (_buffer.Length - Length < bytes)
            Array.Resize(ref _buffer, Math.Max(Length + bytes, _buffer.Length * 2));
    }
}
