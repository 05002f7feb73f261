using System.Buffers;
using System.Text;

namespace Cluster.Learning.Onnx;

/// <summary>Writes a message of Protocol Buffers, field by field.</summary>
internal sealed class ProtoWriter
{
    private readonly ArrayBufferWriter<byte> _bytes = new();

    /// <summary>What was written so far.</summary>
    public ReadOnlySpan<byte> Written => _bytes.WrittenSpan;

    /// <inheritdoc cref="Written"/>
    public ReadOnlyMemory<byte> Memory => _bytes.WrittenMemory;

    /// <summary>Fields that are encoded already.</summary>
    public ProtoWriter Fields(ReadOnlySpan<byte> encoded)
    {
        // One allocation for a large value, where Write would double the buffer again and again.
        encoded.CopyTo(_bytes.GetSpan(encoded.Length));
        _bytes.Advance(encoded.Length);
        return this;
    }

    public ProtoWriter Number(int field, long value)
    {
        Varint((ulong)field << 3);
        Varint((ulong)value);
        return this;
    }

    public ProtoWriter Single(int field, float value)
    {
        const int FourBytes = 5;
        Varint((ulong)field << 3 | FourBytes);
        _bytes.Write(BitConverter.GetBytes(value));
        return this;
    }

    public ProtoWriter Bytes(int field, ReadOnlySpan<byte> value)
    {
        Varint((ulong)field << 3 | ProtoField.Length);
        Varint((ulong)value.Length);
        return Fields(value);
    }

    public ProtoWriter Text(int field, string value) => Bytes(field, Encoding.UTF8.GetBytes(value));

    public ProtoWriter Message(int field, ProtoWriter message) => Bytes(field, message.Written);

    /// <summary>A repeated number.</summary>
    public ProtoWriter Numbers(int field, ReadOnlySpan<long> values)
    {
        var packed = new ProtoWriter();
        foreach (var value in values) packed.Varint((ulong)value);
        return Message(field, packed);
    }

    private void Varint(ulong value)
    {
        for (; value >= 128; value >>= 7) _bytes.Write([(byte)(value | 128)]);
        _bytes.Write([(byte)value]);
    }
}
