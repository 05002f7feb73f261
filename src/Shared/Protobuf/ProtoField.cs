using System.Text;
using Google.Protobuf;
using static Google.Protobuf.WireFormat;

namespace Cluster.Learning.Onnx;

/// <summary>A field of a Protocol Buffers message. It refers to the message's bytes, because a model may take a gigabyte.</summary>
/// <param name="Number">The field number.</param>
/// <param name="Value">The value of an integer field.</param>
/// <param name="Bytes">The content of a string, a message or packed numbers.</param>
/// <param name="Size">How many bytes the field takes in its message.</param>
internal readonly record struct ProtoField(int Number, long Value, ArraySegment<byte>? Bytes, int Size)
{
    public string Text => Encoding.UTF8.GetString(Content);

    public IEnumerable<ProtoField> Message => Read(Content);

    /// <summary>The numbers of a repeated field, packed or not.</summary>
    public IEnumerable<long> Numbers => Bytes is { } packed ? ReadAll(packed, input => input.ReadInt64()) : [Value];

    private ArraySegment<byte> Content => Bytes ?? throw Damaged();

    /// <summary>The first string with this number in the field's message; empty if there is none.</summary>
    public string TextOf(int number) => Message.Where(inner => inner.Number == number).Select(inner => inner.Text).FirstOrDefault("");

    /// <summary>The fields of a message.</summary>
    /// <exception cref="InvalidDataException">The message is malformed.</exception>
    public static IEnumerable<ProtoField> Read(ArraySegment<byte> message) => ReadAll(message, input =>
    {
        var (start, tag) = ((int)input.Position, input.ReadTag());
        var (number, type, valueStart) = (GetTagFieldNumber(tag), GetTagWireType(tag), (int)input.Position);
        if (type == WireType.Varint)
            return new ProtoField(number, input.ReadInt64(), null, (int)input.Position - start);
        if (type is not (WireType.LengthDelimited or WireType.Fixed32 or WireType.Fixed64))
            throw Damaged();

        // ReadBytes would copy the content. It follows its length, whose last byte is the first one below 128.
        input.SkipLastField();
        var value = new ArraySegment<byte>(message.Array!, valueStart, (int)input.Position - valueStart);
        ArraySegment<byte>? content = type == WireType.LengthDelimited
            ? value[(value.AsSpan().IndexOfAnyInRange((byte)0, (byte)127) + 1)..]
            : default(ArraySegment<byte>?);
        return new ProtoField(number, 0, content, (int)input.Position - start);
    });

    private static IEnumerable<T> ReadAll<T>(ArraySegment<byte> bytes, Func<CodedInputStream, T> read)
    {
        using var input = new CodedInputStream(bytes.Array, bytes.Offset, bytes.Count);
        while (!input.IsAtEnd)
            yield return Next();

        T Next()
        {
            try
            {
                return read(input);
            }
            catch (InvalidProtocolBufferException)
            {
                throw Damaged();
            }
        }
    }

    private static InvalidDataException Damaged() => new("This is not an ONNX file, or it is damaged.");
}
