using System.Buffers;
using System.Text;

namespace Cluster.Learning.Onnx;

/// <summary>Writes a message of Protocol Buffers, field by field.</summary>
/// <remarks>A model may take a gigabyte and is nested deeply, so a message shares large parts with those inside it.</remarks>
internal sealed class ProtoWriter
{
    private const int ChunkBytes = 32 << 10;

    private readonly List<ReadOnlyMemory<byte>> _chunks = [];
    private ArrayBufferWriter<byte> _bytes = new();

    private long Length => _chunks.Sum(chunk => (long)chunk.Length) + _bytes.WrittenCount;

    public byte[] ToArray()
    {
        var all = new byte[Length];
        var rest = all.AsMemory();
        foreach (var chunk in _chunks.Append(_bytes.WrittenMemory))
        {
            chunk.CopyTo(rest);
            rest = rest[chunk.Length..];
        }

        return all;
    }

    /// <summary>Bytes that are encoded already. They must not change afterwards.</summary>
    public ProtoWriter Encoded(ReadOnlyMemory<byte> encoded)
    {
        if (encoded.Length < ChunkBytes)
            return Write(encoded.Span);
        EndChunk();
        _chunks.Add(encoded);
        return this;
    }

    public ProtoWriter Number(int field, long value) => Varint((ulong)field << 3).Varint((ulong)value);

    public ProtoWriter Single(int field, float value)
    {
        const int FourBytes = 5;
        return Varint((ulong)field << 3 | FourBytes).Write(BitConverter.GetBytes(value));
    }

    public ProtoWriter Bytes(int field, ReadOnlySpan<byte> value) => Begin(field, value.Length).Write(value);

    public ProtoWriter Text(int field, string value) => Bytes(field, Encoding.UTF8.GetBytes(value));

    public ProtoWriter Message(int field, ProtoWriter message)
    {
        Begin(field, message.Length);
        foreach (var chunk in message._chunks)
            Encoded(chunk);
        return Encoded(message._bytes.WrittenMemory);
    }

    /// <summary>A repeated number.</summary>
    public ProtoWriter Numbers(int field, IEnumerable<long> values)
    {
        var packed = new ProtoWriter();
        foreach (var value in values)
            packed.Varint((ulong)value);
        return Message(field, packed);
    }

    /// <summary>Writes packed doubles in their in-memory representation.</summary>
    public ProtoWriter Doubles(int field, IEnumerable<double> values)
    {
        var packed = new ProtoWriter();
        Span<byte> bytes = stackalloc byte[sizeof(double)];
        foreach (var value in values)
        {
            BitConverter.TryWriteBytes(bytes, value);
            packed.Write(bytes);
        }

        return Message(field, packed);
    }

    private ProtoWriter Begin(int field, long length) => Varint((ulong)field << 3 | ProtoField.Length).Varint((ulong)length);

    private ProtoWriter Varint(ulong value)
    {
        for (; value >= 128; value >>= 7)
            Write([(byte)(value | 128)]);
        return Write([(byte)value]);
    }

    private ProtoWriter Write(ReadOnlySpan<byte> bytes)
    {
        if (bytes.IsEmpty)
            return this;
        if (_bytes.WrittenCount >= ChunkBytes)
            EndChunk();
        bytes.CopyTo(_bytes.GetSpan(bytes.Length));
        _bytes.Advance(bytes.Length);
        return this;
    }

    private void EndChunk()
    {
        _chunks.Add(_bytes.WrittenMemory);
        _bytes = new();
    }
}
