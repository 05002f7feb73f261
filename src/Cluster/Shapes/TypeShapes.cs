using System.Collections.Concurrent;
using System.Reflection;
using Cluster.Data.Pipelines;
using Orleans.Serialization.Serializers;

namespace Cluster.Shapes;

/// <summary>Finds the shapes of this program's types, each once. Safe for use by many threads at once.</summary>
internal static class TypeShapes
{
    // Ends the description of a generic type that nests itself without end.
    private const int MaxParts = 4096;
    private const int LongestName = 80;

    private static readonly ConcurrentDictionary<Type, KnownShape> Known = new();

    public static KnownShape Of(Type type, ICodecProvider codecs) => Known.GetOrAdd(type, Create, codecs);

    /// <summary>Whether a type belongs neither to .NET nor to Cluster.</summary>
    public static bool IsUsers(Type type) => !PlanWriter.IsPlatform(type.Assembly) && type.Assembly.GetName().Name != "Cluster.Silo";

    /// <summary>Describes a type, with a function that knows which parts its serializer writes.</summary>
    public static List<ShapePart> Describe(Type root, Func<Type, TypeParts?> partsOf)
    {
        var parts = new List<ShapePart>();
        var described = new Dictionary<Type, int>();
        var waiting = new Queue<(Type Type, int Parent, uint Key, MemberInfo? Member)>([(root, -1, 0u, null)]);
        while (waiting.TryDequeue(out var next))
        {
            var type = Nullable.GetUnderlyingType(next.Type) ?? next.Type;
            var part = new ShapePart(next.Parent, next.Key, SimpleTypes.KindOf(type), !next.Type.IsValueType || type != next.Type, 0)
            {
                Name = next.Member?.Name,
                Elements = type.IsEnum ? null : TupleNames.Of(next.Member),
                Member = next.Member,
                Type = type,
            };
            if (part.Kind == ValueKind.Other && described.TryGetValue(type, out var first))
            {
                part = part with { Kind = ValueKind.Repeated, Detail = (uint)first };
            }
            else if (part.Kind == ValueKind.Other && parts.Count < MaxParts && partsOf(type) is { } found)
            {
                part = part with { Kind = found.Kind, Detail = found.Detail, Type = found.Type, HasParameters = found.HasParameters };
                described.Add(type, parts.Count);
                foreach (var (key, inner, member) in found.Parts)
                    waiting.Enqueue((inner, parts.Count, key, member));
            }

            parts.Add(type.IsEnum ? EnumMap.Describe(part, type) : part);
        }

        return parts;
    }

    private static KnownShape Create(Type root, ICodecProvider codecs)
    {
        var parts = Describe(root, type => PartsOf(type, codecs));

        // The name of a simple type follows from its kind; that of an enumeration doesn't.
        var name = parts[0].Kind == ValueKind.Other || !SimpleTypes.IsSimple(parts[0].Kind) || root.IsEnum ? NameOf(root) : "";
        return new KnownShape(new TypeShape(name.Length <= LongestName ? name : name[..LongestName], parts));
    }

    private static TypeParts? PartsOf(Type type, ICodecProvider codecs)
    {
        if (type.IsInterface || type.IsAbstract || type == typeof(object))
            return null;
        if (type.IsDefined(typeof(GenerateSerializerAttribute), inherit: false))
        {
            var layers = LayersOf(type);
            var members = layers.SelectMany(SerializedMembers.Of);
            return new(type, ValueKind.Composite, (uint)layers.Count, members, SerializedMembers.HasParameters(type));
        }

        // Lists and arrays are written alike.
        if (type.IsSZArray)
            return new(type, ValueKind.Generic, HashOf(typeof(List<>)), [(0, type.GetElementType()!, null)]);
        if (SurrogateOf(type, codecs) is { } surrogate)
            return PartsOf(surrogate, codecs);
        return type.IsGenericType
            ? new(type, ValueKind.Generic, HashOf(type.GetGenericTypeDefinition()), type.GetGenericArguments()
                .Select((argument, place) => ((uint)place, argument, (MemberInfo?)null)))
            : null;
    }

    /// <summary>The type and its base classes as far as Orleans writes them, the base first.</summary>
    private static List<Type> LayersOf(Type type)
    {
        var layers = new List<Type>();
        for (var layer = type; layer is not null && layer != typeof(object); layer = layer.BaseType)
        {
            if (layer.IsDefined(typeof(GenerateSerializerAttribute), inherit: false))
                layers.Insert(0, layer);
        }

        return layers;
    }

    /// <summary>The type that is written in the place of a foreign one, where the program has registered a converter.</summary>
    private static Type? SurrogateOf(Type type, ICodecProvider codecs) =>
        codecs.TryGetCodec(type)?.GetType() is { IsGenericType: true } codec
        && (codec.GetGenericTypeDefinition() == typeof(SurrogateCodec<,,>)
            || codec.GetGenericTypeDefinition() == typeof(ValueTypeSurrogateCodec<,,>))
            ? codec.GetGenericArguments()[1]
            : null;

    // Any stable hash does; that of another definition by chance costs one comparison.
    private static uint HashOf(Type definition) => StableHash.ComputeHash(definition.FullName!);

    public static string NameOf(Type type) => type.IsGenericType
        ? $"{type.Name.Split('`')[0]}<{string.Join(", ", type.GetGenericArguments().Select(NameOf))}>"
        : type.Name;
}

/// <summary>The parts that a serializer writes of a type, or of the surrogate that it writes instead.</summary>
internal sealed record TypeParts(
    Type Type, ValueKind Kind, uint Detail, IEnumerable<(uint Key, Type Type, MemberInfo? Member)> Parts, bool? HasParameters = null);

/// <summary>A shape of a type of this program, as it is and as it is stored.</summary>
internal sealed class KnownShape(TypeShape shape)
{
    public TypeShape Shape => shape;

    public byte[] Bytes { get; } = shape.Encode();

    public byte[] Names { get; } = shape.EncodeNames();

    /// <summary>Whether it has a user's class or enum. Cluster's own types keep their IDs and numbers, so they need no names.</summary>
    public bool NeedsNames { get; } =
        shape.Parts.Any(part => (part.Kind == ValueKind.Composite || part.Values is not null) && TypeShapes.IsUsers(part.Type!));

    /// <summary>What follows a value that names no other type.</summary>
    public byte[] Alone => field ??= Encode([this]);

    public static byte[] Encode(List<KnownShape> shapes) => shapes.Exists(known => known.NeedsNames)
        ? [.. shapes.SelectMany(known => known.Bytes), .. shapes.SelectMany(known => known.Names)]
        : [.. shapes.SelectMany(known => known.Bytes)];
}
