using System.Buffers;
using Orleans.Serialization;
using Orleans.Serialization.Buffers;
using Orleans.Serialization.Codecs;
using Orleans.Serialization.WireProtocol;

namespace Cluster.Shapes;

/// <summary>A field in Orleans' wire format, with its nested fields. It can be read and written without its type's codec.</summary>
internal sealed class WireField(Field header)
{
    /// <summary>The field's type, if it is not the declared one and this program has it.</summary>
    public Type? Type => header.FieldType;

    public bool HasUnknownType => header.HasExtendedSchemaType && Type is null;

    public bool IsNull => header.IsReference && Content == this;

    /// <summary>This field, or the earlier one that it refers to.</summary>
    public WireField Content { get => field ?? this; private set; }

    /// <summary>The fields of an object: one list for each class, and one before it for a record's parameters.</summary>
    public List<List<(uint Id, WireField Field)>> Sections { get; set; } = [];

    private WireType WireType => header.WireType;

    private byte[] Payload { get; set; } = [];

    public static WireField Parse(Serializer serializer, ReadOnlySpan<byte> bytes)
    {
        using var session = serializer.SessionPool.GetSession();
        var reader = Reader.Create(bytes, session);
        return Read(ref reader, reader.ReadFieldHeader(), bytes, []);
    }

    public static WireField Of(Serializer serializer, Type type, object value)
    {
        using var session = serializer.SessionPool.GetSession();
        var buffer = new ArrayBufferWriter<byte>();
        var writer = Writer.Create(buffer, session);
        session.CodecProvider.GetCodec(type).WriteField(ref writer, 0, type, value);
        writer.Commit();
        return Parse(serializer, buffer.WrittenSpan);
    }

    /// <summary>Replaces the value, and keeps the type.</summary>
    public void Set(WireField value) => Content = value;

    public byte[] ToArray(Serializer serializer)
    {
        using var session = serializer.SessionPool.GetSession();
        var buffer = new ArrayBufferWriter<byte>();
        var writer = Writer.Create(buffer, session);
        Write(ref writer, 0);
        writer.Commit();
        return buffer.WrittenSpan.ToArray();
    }

    private static WireField Read<TInput>(ref Reader<TInput> reader, Field header, scoped ReadOnlySpan<byte> bytes, List<WireField> all)
    {
        var (read, start, id) = (new WireField(header), (int)reader.Position, 0u);
        all.Add(read);
        if (header.IsReference)
        {
            // Orleans numbers all fields from 1, in the order in which they begin.
            read.Content = reader.ReadVarUInt32() is > 0 and var number ? all[(int)number - 1] : read;
        }
        else if (header.WireType != WireType.TagDelimited)
        {
            reader.SkipField(header);
            read.Payload = bytes[start..(int)reader.Position].ToArray();
        }
        else
        {
            read.Sections.Add([]);
            while (reader.ReadFieldHeader() is { IsEndObject: false } inner)
            {
                if (inner.IsEndBaseFields)
                {
                    read.Sections.Add([]);
                    id = 0;
                }
                else
                {
                    id += inner.FieldIdDelta;
                    read.Sections[^1].Add((id, Read(ref reader, inner, bytes, all)));
                }
            }
        }

        return read;
    }

    /// <summary>Fields may have moved, so a shared object is written at its first occurrence in the new order.</summary>
    private void Write(ref Writer<ArrayBufferWriter<byte>> writer, uint delta)
    {
        var (expected, actual) = (typeof(WireField), Type ?? typeof(WireField));
        if (ReferenceCodec.TryWriteReferenceField(ref writer, delta, expected, actual, IsNull ? null : Content))
            return;

        writer.WriteFieldHeader(delta, expected, actual, Content.WireType);
        writer.Write(Content.Payload);
        foreach (var section in Content.Sections)
        {
            var last = 0u;
            foreach (var (id, inner) in section.OrderBy(member => member.Id))
            {
                inner.Write(ref writer, id - last);
                last = id;
            }

            if (section == Content.Sections[^1])
                writer.WriteEndObject();
            else
                writer.WriteEndBase();
        }
    }
}
