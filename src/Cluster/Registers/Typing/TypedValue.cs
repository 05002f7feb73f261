using System.Buffers.Binary;
using Cluster.Shapes;
using Orleans.Serialization;
using Orleans.Serialization.Buffers;
using Orleans.Serialization.Codecs;
using Orleans.Serialization.Session;
using Orleans.Serialization.WireProtocol;

namespace Cluster.Registers.Typing;

/// <summary>
/// The stored form of a value: the output of Orleans' serializer, followed by the shape of the value's type. Orleans omits the type that
/// the reader is expected to know, so it returns 200 when the <see cref="int"/> 100 is read as a <see cref="uint"/>.
/// </summary>
/// <remarks>
/// <para>
/// Values that 0.1.0 stored have no shape, and are read unchecked. The last 12 bytes hold the length of the value, the length of the
/// shapes, and a marker. To be mistaken for this format, a value without a shape would have to end with both the marker and its own
/// length.</para>
/// <para>
/// Orleans writes a type by name when a member is declared as a base class or an interface. The shapes of those types follow the first
/// shape, in the order in which their names appear. Member names, and then defaults, follow all shapes.
/// </para>
/// </remarks>
internal static class TypedValue
{
    private const uint Mark = 0x31_50_41_53;
    private const int TailBytes = 3 * sizeof(uint);

    /// <summary>Writes a value with its shape.</summary>
    /// <exception cref="ArgumentException">Orleans has no serializer for the value or for a part of it.</exception>
    public static byte[] Write<T>(Serializer serializer, T value)
    {
        using var session = serializer.SessionPool.GetSession();
        var writer = Writer.CreatePooled(session);
        try
        {
            session.CodecProvider.GetCodec<T>().WriteField(ref writer, 0, typeof(T), value);
            var length = writer.Position;
            writer.Commit();
            var shape = TypeShapes.Of(typeof(T).IsValueType ? Expected<T>.Type : value?.GetType() ?? typeof(T), session.CodecProvider);
            List<Type?> names = SimpleTypes.IsSimple(shape.Shape.Kind) || !HasNames(session)
                ? []
                : NamedTypes(serializer, writer.Output.ToArray());
            writer.Write(Encode(shape, names, session));
            Span<byte> tail = stackalloc byte[TailBytes];
            BinaryPrimitives.WriteUInt32LittleEndian(tail, (uint)length);
            BinaryPrimitives.WriteUInt32LittleEndian(tail[4..], (uint)(writer.Position - length));
            BinaryPrimitives.WriteUInt32LittleEndian(tail[8..], Mark);
            writer.Write(tail);
            writer.Commit();
            return writer.Output.ToArray();
        }
        catch (Exception exception) when (exception.GetBaseException() is CodecNotFoundException missing)
        {
            throw new ArgumentException(
                $"A {TypeShapes.NameOf(value?.GetType() ?? typeof(T))} cannot be stored. {Remedy(missing)}", exception);
        }
        finally
        {
            writer.Dispose();
        }
    }

    /// <summary>How many bytes the value has without its shape.</summary>
    public static int LengthOf(ReadOnlySpan<byte> stored)
    {
        if (stored.Length <= TailBytes || BinaryPrimitives.ReadUInt32LittleEndian(stored[^4..]) != Mark)
            return stored.Length;
        var (length, shapes) =
            (BinaryPrimitives.ReadUInt32LittleEndian(stored[^12..]), BinaryPrimitives.ReadUInt32LittleEndian(stored[^8..]));
        return (long)length + shapes + TailBytes == stored.Length && shapes > 0 ? (int)length : stored.Length;
    }

    /// <summary>The shapes of a value; empty when it has none.</summary>
    public static ReadOnlySpan<byte> ShapesOf(ReadOnlySpan<byte> stored) =>
        LengthOf(stored) is var length && length < stored.Length ? stored[length..^TailBytes] : default;

    /// <summary>Appends one more shape to the output of <see cref="Write"/>.</summary>
    public static byte[] WithShape(ReadOnlySpan<byte> stored, ReadOnlySpan<byte> shape)
    {
        byte[] longer = [.. stored[..^TailBytes], .. shape, .. stored[^TailBytes..]];
        BinaryPrimitives.WriteUInt32LittleEndian(longer.AsSpan(^8), (uint)(ShapesOf(stored).Length + shape.Length));
        return longer;
    }

    /// <summary>Deserializes a value, checking its stored shape against the requested type.</summary>
    /// <exception cref="RegisterTypeException">It cannot be read as this type without changing it.</exception>
    public static T Read<T>(Serializer serializer, ReadOnlySpan<byte> stored) => Read<T>(serializer, stored, StoredForm.Shared);

    /// <summary>Rewrites a value for this build. Unlike a read, it loses no member and leaves no new one without a default.</summary>
    /// <exception cref="RegisterTypeException">It cannot be carried over. The message names the difference.</exception>
    public static byte[] Carry<T>(Serializer serializer, ReadOnlySpan<byte> stored) =>
        Write(serializer, Read<T>(serializer, stored, StoredForm.Owned));

    private static T Read<T>(Serializer serializer, ReadOnlySpan<byte> stored, StoredForm form)
    {
        var length = LengthOf(stored);
        try
        {
            return Read<T>(serializer, stored[..length], length == stored.Length ? default : stored[length..^TailBytes], form);
        }
        catch (Exception exception) when (exception is not RegisterTypeException)
        {
            // Built-in and custom codecs throw many kinds of exceptions on the bytes of another type.
            var why = exception.GetBaseException() is CodecNotFoundException missing ? Remedy(missing) : exception.Message;
            throw new RegisterTypeException($"The stored value{Written(stored)} cannot be read as {typeof(T).Name}: {why}", exception);
        }
    }

    /// <inheritdoc cref="KnownShape.MayGrow"/>
    public static bool MayGrow<T>(Serializer serializer) => TypeShapes.Of(Expected<T>.Type, serializer.SessionPool.CodecProvider).MayGrow;

    /// <summary>Whether this process has read a <typeparamref name="T"/> from a build that gives it more members.</summary>
    public static bool HasGrown<T>() => Expected<T>.HasGrown;

    /// <summary>Throws if replacing a stored value with a <typeparamref name="T"/> would erase a member that this build lacks.</summary>
    /// <exception cref="RegisterTypeException">The message names the member.</exception>
    public static void CheckUpdate<T>(Serializer serializer, ReadOnlySpan<byte> stored, string name)
    {
        if (FindUnknown<T>(serializer, stored) is { } unknown)
        {
            var owner = TypeShapes.NameOf(unknown.Owner);
            throw new RegisterTypeException(
                $"Nothing was written to '{name}', because that would erase the member {unknown.Name}, which {owner} lacks in this build. "
                    + "Leave the update to a build that has the member. If it was removed on purpose, "
                    + $"put [RemovedMembers(\"{unknown.Name}\")] on {owner}.",
                null!);
        }
    }

    /// <summary>Returns a stored member with data that this build lacks. A value that cannot be read at all has none.</summary>
    public static UnknownMember? FindUnknown<T>(Serializer serializer, ReadOnlySpan<byte> stored)
    {
        var shapes = ShapesOf(stored);
        if (shapes.IsEmpty || TypeShapes.Of(Expected<T>.Type, serializer.SessionPool.CodecProvider) is not { MayGrow: true } own
            || own.Describes(shapes))
        {
            return null;
        }

        using var session = serializer.SessionPool.GetSession();
        var value = stored[..LengthOf(stored)];
        var named = NamedTypes(serializer, value);
        if (shapes.StartsWith(Encode(own, named, session)))
            return null;

        var written = TypeShape.Decode(shapes);
        var changes = written.Skip(1).Zip(named).Where(other => other.Second is not null).DistinctBy(other => other.Second).ToDictionary(
            other => other.Second!, other => new ShapeChange(other.First, ShapeOf(other.Second, session).Shape, StoredForm.Shared));
        var change = new ShapeChange(written[0], own.Shape, StoredForm.Shared);
        return changes.Values.Append(change).Any(other => other.Unknown is not null)
            ? new UnknownMembers(serializer, changes).Find(WireField.Parse(serializer, value), change)
            : null;
    }

    private static string Remedy(CodecNotFoundException missing) =>
        $"{missing.Message} Put [GenerateSerializer] on that type, and number its properties with [Id(0)], [Id(1)] and so on. "
        + "The parameters of a record need no [Id].";

    /// <summary>Describes a stored value for display, without needing the application's types.</summary>
    public static AnyValue Describe(Serializer serializer, ReadOnlySpan<byte> stored)
    {
        var length = LengthOf(stored);
        var value = stored[..length];
        using var session = serializer.SessionPool.GetSession();
        var reader = Reader.Create(value, session);
        var isNull = reader.ReadFieldHeader().WireType == WireType.Reference;
        if (length == stored.Length)
            return isNull ? new AnyValue("", null, true, length) : DescribeUnshaped(serializer, value);
        var shape = TypeShape.Decode(stored[length..^TailBytes])[0];
        var isSimple = SimpleTypes.IsSimple(shape.Kind);
        return new AnyValue(
            shape.Name.Length > 0 ? shape.Name : SimpleTypes.NameOf(shape.Kind),
            isNull || !isSimple ? null : SimpleTypes.TextOf(shape.Kind, serializer, value),
            isNull,
            length);
    }

    /// <summary>Without a shape, a string can be recognized, but numeric types cannot be distinguished.</summary>
    private static AnyValue DescribeUnshaped(Serializer serializer, ReadOnlySpan<byte> value)
    {
        try
        {
            return new AnyValue("String", serializer.Deserialize<string>(value), false, value.Length);
        }
        catch (SerializerException)
        {
            return new AnyValue("", null, false, value.Length);
        }
    }

    private static string Written(ReadOnlySpan<byte> stored)
    {
        var length = LengthOf(stored);
        if (length == stored.Length)
            return "";
        var shape = TypeShape.Decode(stored[length..^TailBytes])[0];
        return $", written as {(shape.Name.Length > 0 ? shape.Name : SimpleTypes.NameOf(shape.Kind))},";
    }

    private static T Read<T>(Serializer serializer, ReadOnlySpan<byte> value, ReadOnlySpan<byte> shapes, StoredForm form)
    {
        using var session = serializer.SessionPool.GetSession();
        var reader = Reader.Create(value, session);
        var field = reader.ReadFieldHeader();
        if (field.WireType == WireType.Reference && default(T) is not null)
            throw new InvalidCastException("it is null.");
        var type = Expected<T>.Type.IsEnum ? Expected<T>.Type : field.FieldType ?? Expected<T>.Type;
        var own = TypeShapes.Of(type, session.CodecProvider);
        if (shapes.IsEmpty)
        {
            // Orleans would reinterpret a varint's bits as floating point. The only floating-point type that it writes as a varint is Half.
            if (field.WireType == WireType.VarInt && own.Shape.Kind is ValueKind.Single or ValueKind.Double or ValueKind.Decimal)
                throw new InvalidCastException("it is an integer or a boolean.");
        }
        else if (!own.Describes(shapes) && NamedTypes(serializer, value) is var named
            && !shapes.StartsWith(Encode(own, named, session)))
        {
            var written = TypeShape.Decode(shapes);
            var stored = written[0];
            if (stored.Parts[0].Values is not null && type.IsEnum && !field.IsReference)
            {
                var number = EnumMap.NumberOf(SimpleTypes.Read(stored.Kind, serializer, value)!);
                var members = new EnumMap(stored.Parts[0], own.Shape.Parts[0]);
                if (members.Change is not null)
                    return (T)Enum.ToObject(type, members.Translate(number));
            }

            if (stored.Kind != own.Shape.Kind && SimpleTypes.IsNumber(stored.Kind) && SimpleTypes.IsNumber(own.Shape.Kind))
                return field.WireType == WireType.Reference ? default! : SimpleTypes.ConvertNumber<T>(stored.Kind, serializer, value);
            if (type == typeof(object) && SimpleTypes.IsSimple(stored.Kind))
                return (T)SimpleTypes.Read(stored.Kind, serializer, value)!;
            var change = Compare(stored, own.Shape, form);
            var others = written.Skip(1).Zip(named, ShapesOf(named, session)).ToList<(TypeShape Shape, Type? Type, KnownShape Own)>();
            var changes = others.Where(other => other.Type is not null).DistinctBy(other => other.Type)
                .ToDictionary(other => other.Type!, other => Compare(other.Shape, other.Own.Shape, form));
            if (changes.Values.Append(change).Any(other => other.Unknown is not null))
                Expected<T>.HasGrown = true;
            var missing = others.Find(other => other.Type is null && other.Shape.Parts[0] is { Kind: ValueKind.Composite, Detail: > 1 });
            if (missing.Shape is not null || changes.Values.Append(change).Any(other => other.Carried is not null))
                return serializer.Deserialize<T>(new WireCarrier(serializer, changes, missing.Shape?.Name).Carry(value, change))!;
        }

        return session.CodecProvider.GetCodec<T>().ReadValue(ref reader, field)!;
    }

    private static ShapeChange Compare(TypeShape stored, TypeShape own, StoredForm form)
    {
        // Shapes that 0.3.0 and earlier stored have no names and omit some members, so their values cannot be judged strictly.
        var change = new ShapeChange(stored, own, stored.Parts.Any(part => part.HasParameters is not null) ? form : StoredForm.Shared);
        return change.Difference is null ? change : throw new InvalidCastException($"{change.Difference}.");
    }

    private static byte[] Encode(KnownShape shape, List<Type?> named, SerializerSession session) =>
        named.Count == 0 ? shape.Alone : KnownShape.Encode([shape, .. ShapesOf(named, session)]);

    private static List<KnownShape> ShapesOf(List<Type?> named, SerializerSession session) =>
        named.ConvertAll(type => ShapeOf(type, session));

    /// <summary>The shape of a type that was written by name. A type that this program lacks is treated as object.</summary>
    private static KnownShape ShapeOf(Type? named, SerializerSession session) =>
        TypeShapes.Of(named ?? typeof(object), session.CodecProvider);

    /// <summary>Whether Orleans has written types by name. It numbers them, so the next number reveals their count.</summary>
    private static bool HasNames(SerializerSession session)
    {
        session.ReferencedTypes.GetOrAddTypeReference(typeof(TypedValue));
        return session.ReferencedTypes.TryGetTypeReference(typeof(TypedValue), out var next) && next > 1;
    }

    /// <summary>The types that Orleans has written by name, in their order.</summary>
    private static List<Type?> NamedTypes(Serializer serializer, ReadOnlySpan<byte> value)
    {
        using var session = serializer.SessionPool.GetSession();
        var reader = Reader.Create(value, session);
        reader.SkipField(reader.ReadFieldHeader());
        var types = new List<Type?>();
        while (session.ReferencedTypes.TryGetReferencedType((uint)types.Count + 1, out var type))
            types.Add(type);
        return types;
    }

    private static class Expected<T>
    {
        /// <summary>The type that a value has when it is not null.</summary>
        public static readonly Type Type = Nullable.GetUnderlyingType(typeof(T)) ?? typeof(T);

        public static bool HasGrown { get; set; }
    }
}
