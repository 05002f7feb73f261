using System.Collections.Concurrent;
using System.Reflection;
using Orleans.Serialization.Serializers;

namespace Cluster.Registers.Typing;

/// <summary>Finds the shapes of this program's types, each once. Safe for use by many threads at once.</summary>
internal static class TypeShapes
{
    // Enough for any type that fits into a register; what lies deeper in a larger one is not compared.
    private const int MostParts = 256;
    private const int LongestName = 80;

    private static readonly ConcurrentDictionary<Type, KnownShape> Known = new();

    public static KnownShape Of(Type type, ICodecProvider codecs) => Known.GetOrAdd(type, Describe, codecs);

    private static KnownShape Describe(Type root, ICodecProvider codecs)
    {
        var parts = new List<ShapePart>();
        var described = new Dictionary<Type, int>();
        var waiting = new Queue<(Type Type, int Parent, uint Key)>([(root, -1, 0u)]);
        while (waiting.TryDequeue(out var next) && parts.Count < MostParts)
        {
            var type = Nullable.GetUnderlyingType(next.Type) ?? next.Type;
            var part = new ShapePart(next.Parent, next.Key, SimpleTypes.KindOf(type), !next.Type.IsValueType || type != next.Type, 0);
            if (part.Kind == ValueKind.Other && described.TryGetValue(type, out var first))
            {
                part = part with { Kind = ValueKind.Repeated, Detail = (uint)first };
            }
            else if (part.Kind == ValueKind.Other && PartsOf(type, codecs) is { } found)
            {
                part = part with { Kind = found.Kind, Detail = found.Detail };
                described.Add(type, parts.Count);
                foreach (var (key, inner) in found.Parts)
                    waiting.Enqueue((inner, parts.Count, key));
            }

            parts.Add(part);
        }

        // The name of a simple type follows from its kind; that of an enumeration doesn't.
        var name = parts[0].Kind == ValueKind.Other || !SimpleTypes.IsSimple(parts[0].Kind) || root.IsEnum ? NameOf(root) : "";
        return new KnownShape(new TypeShape(name.Length <= LongestName ? name : name[..LongestName], parts));
    }

    private static (ValueKind Kind, uint Detail, IEnumerable<(uint Key, Type Type)> Parts)? PartsOf(Type type, ICodecProvider codecs)
    {
        if (type.IsInterface || type.IsAbstract || type == typeof(object))
            return null;
        if (type.IsDefined(typeof(GenerateSerializerAttribute), inherit: false))
        {
            var layers = LayersOf(type);
            return (ValueKind.Composite, (uint)layers.Count, layers.SelectMany(SerializedMembers.Of));
        }

        // Lists and arrays are written alike.
        if (type.IsSZArray)
            return (ValueKind.Generic, HashOf(typeof(List<>)), [(0, type.GetElementType()!)]);
        if (SurrogateOf(type, codecs) is { } surrogate)
            return PartsOf(surrogate, codecs);
        return type.IsGenericType
            ? (ValueKind.Generic, HashOf(type.GetGenericTypeDefinition()), type.GetGenericArguments()
                .Select((argument, place) => ((uint)place, argument)))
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

    private static string NameOf(Type type) => type.IsGenericType
        ? $"{type.Name.Split('`')[0]}<{string.Join(", ", type.GetGenericArguments().Select(NameOf))}>"
        : type.Name;
}

/// <summary>A shape of a type of this program, as it is and as it is stored.</summary>
internal sealed class KnownShape(TypeShape shape)
{
    public TypeShape Shape => shape;

    public byte[] Bytes { get; } = shape.Encode();
}
