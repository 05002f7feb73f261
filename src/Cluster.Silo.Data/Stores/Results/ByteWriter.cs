using System.Buffers.Text;
using System.Runtime.CompilerServices;

namespace Cluster.Silo.Stores.Results;

/// <summary>Buffers bytes and passes them to <c>take</c> in large chunks. Not thread-safe.</summary>
internal sealed class ByteWriter(Action<ReadOnlySpan<byte>> take)
{
    private const int MaxNumberLength = 20;
    private readonly byte[] _buffer = new byte[256 * 1024];
    private int _used;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Write(byte value)
    {
        if (_used == _buffer.Length)
            Flush();

        _buffer[_used++] = value;
    }

    public void Write(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length > _buffer.Length - _used)
        {
            Flush();
            if (bytes.Length > _buffer.Length)
            {
                take(bytes);
                return;
            }
        }

        bytes.CopyTo(_buffer.AsSpan(_used));
        _used += bytes.Length;
    }

    public void Write(long value)
    {
        // Fast path for counts: in a result with many keys, most keys occur once.
        if (value is >= 0 and <= 9)
        {
            Write((byte)('0' + value));
            return;
        }

        if (_buffer.Length - _used < MaxNumberLength)
            Flush();

        Utf8Formatter.TryFormat(value, _buffer.AsSpan(_used), out var written);
        _used += written;
    }

    public void Flush()
    {
        take(_buffer.AsSpan(0, _used));
        _used = 0;
    }
}
