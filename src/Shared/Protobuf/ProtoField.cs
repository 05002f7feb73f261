using System.Buffers.Binary;
using System.Text;

namespace Cluster.Learning.Onnx;

/// <summary>A field of a Protocol Buffers message.</summary>
/// <param name="Number">The field number.</param>
/// <param name="Value">The value of a numeric field.</param>
/// <param name="Bytes">The content of a string, a message or packed numbers.</param>
internal readonly record struct ProtoField(int Number, long Value, ReadOnlyMemory<byte>? Bytes)
{
    /// <summary>The wire type of length-delimited fields.</summary>
    public const int Length = 2;

    /// <summary>How many bytes the field takes in its message.</summary>
    public int Size { get; private init; }

    public string Text => Encoding.UTF8.GetString(Content.Span);

    public IEnumerable<ProtoField> Message => Read(Content);

    /// <summary>The numbers of a repeated field, packed or not.</summary>
    public IEnumerable<long> Numbers
    {
        get
        {
            if (Bytes is not { } packed)
            {
                yield return Value;
                yield break;
            }
            for (var place = 0; place < packed.Length;)
                yield return (long)Varint(packed.Span, ref place);
        }
    }

    private ReadOnlyMemory<byte> Content => Bytes ?? throw Damaged();

    /// <summary>The first string with this number in the field's message; empty if there is none.</summary>
    public string TextOf(int number) => Message.Where(inner => inner.Number == number).Select(inner => inner.Text).FirstOrDefault("");

    /// <summary>The fields of a message.</summary>
    /// <exception cref="InvalidDataException">The message is malformed.</exception>
    public static IEnumerable<ProtoField> Read(ReadOnlyMemory<byte> message)
    {
        for (var place = 0; place < message.Length;)
        {
            var start = place;
            var tag = Varint(message.Span, ref place);

            // Other readers drop the upper bits, and would see another field.
            var number = tag <= uint.MaxValue ? (int)(tag >> 3) : throw Damaged();
            ProtoField read = (tag & 7) switch
            {
                0 => new(number, (long)Varint(message.Span, ref place), null),
                1 => new(number, BinaryPrimitives.ReadInt64LittleEndian(Take(message, ref place, 8).Span), null),
                Length => new(number, 0, Take(message, ref place, Varint(message.Span, ref place))),
                5 => new(number, BinaryPrimitives.ReadInt32LittleEndian(Take(message, ref place, 4).Span), null),
                _ => throw Damaged(),
            };
            yield return read with { Size = place - start };
        }
    }

    private static ReadOnlyMemory<byte> Take(ReadOnlyMemory<byte> message, ref int place, ulong length)
    {
        if (length > (ulong)(message.Length - place))
            throw Damaged();
        place += (int)length;
        return message.Slice(place - (int)length, (int)length);
    }

    private static ulong Varint(ReadOnlySpan<byte> bytes, ref int place)
    {
        var value = 0UL;
        for (var shift = 0; shift < 64 && place < bytes.Length; shift += 7)
        {
            var part = bytes[place++];
            value |= (ulong)(part & 127) << shift;
            if (part < 128)
                return value;
        }
        throw Damaged();
    }

    private static InvalidDataException Damaged() => new("This is not an ONNX file, or it is damaged.");
}
