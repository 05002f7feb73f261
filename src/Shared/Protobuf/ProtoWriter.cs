using Google.Protobuf;
using static Google.Protobuf.WireFormat;

namespace Cluster.Learning.Onnx;

/// <summary>Collects the fields of a Protocol Buffers message.</summary>
/// <remarks>A model may take a gigabyte and is nested deeply, so a message shares its bytes with those inside it.</remarks>
internal sealed class ProtoWriter
{
    private const int BufferBytes = 256;

    /// <summary>A long field is cut into chunks, because a growing buffer would leave several times its size as garbage.</summary>
    private const int ChunkBytes = 32 << 10;

    private readonly List<ReadOnlyMemory<byte>> _chunks = [];

    private int Length => _chunks.Sum(chunk => chunk.Length);

    public byte[] ToArray()
    {
        var all = new MemoryStream(Length);
        _chunks.ForEach(chunk => all.Write(chunk.Span));
        return all.GetBuffer();
    }

    /// <summary>Bytes that are encoded already. They must not change afterwards.</summary>
    public ProtoWriter Encoded(ReadOnlyMemory<byte> encoded)
    {
        _chunks.Add(encoded);
        return this;
    }

    public ProtoWriter Number(int field, long value) => Write(field, WireType.Varint, [value], (output, one) => output.WriteInt64(one));

    public ProtoWriter Single(int field, float value) => Write(field, WireType.Fixed32, [value], (output, one) => output.WriteFloat(one));

    /// <summary>A string, or a repeated one.</summary>
    public ProtoWriter Text(int field, params IEnumerable<string> values) =>
        Write(field, WireType.LengthDelimited, values, (output, one) => output.WriteString(one));

    /// <summary>A repeated number, packed.</summary>
    public ProtoWriter Numbers(int field, IEnumerable<long> values) =>
        Message(field, new ProtoWriter().Write(values, (output, one) => output.WriteInt64(one)));

    /// <summary>Bytes that must not change afterwards.</summary>
    public ProtoWriter Bytes(int field, byte[] value) => Message(field, new ProtoWriter().Encoded(value));

    public ProtoWriter Message(int field, ProtoWriter message)
    {
        Write(field, WireType.LengthDelimited, [message.Length], (output, length) => output.WriteLength(length));
        _chunks.AddRange(message._chunks);
        return this;
    }

    private ProtoWriter Write<T>(int field, WireType type, IEnumerable<T> values, Action<CodedOutputStream, T> write) =>
        Write(values, (output, value) =>
        {
            output.WriteTag(field, type);
            write(output, value);
        });

    private ProtoWriter Write<T>(IEnumerable<T> values, Action<CodedOutputStream, T> write)
    {
        var bytes = new MemoryStream();
        using (var output = new CodedOutputStream(bytes, BufferBytes))
        {
            foreach (var value in values)
            {
                write(output, value);
                if (bytes.Length >= ChunkBytes)
                {
                    Encoded(bytes.ToArray());
                    bytes.SetLength(0);
                }
            }
        }

        return Encoded(bytes.ToArray());
    }
}
