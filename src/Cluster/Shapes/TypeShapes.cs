using System.Collections.Concurrent;
using System.Reflection;
using Cluster.Client;
using Cluster.Data.Pipelines;
using Orleans.Serialization.Serializers;

namespace Cluster.Shapes;

/// <summary>Computes and caches the shapes of this program's types. Thread-safe.</summary>
internal static class TypeShapes
{
    // Bounds the description of an infinitely recursive generic type.
    private const int MaxParts = 4096;
    private const int MaxNameLength = 80;

    private static readonly ConcurrentDictionary<Type, KnownShape> Known = new();

    public static KnownShape Of(Type type, ICodecProvider codecs) => Known.GetOrAdd(type, Create, codecs);

    /// <summary>Whether a type belongs neither to .NET nor to Cluster.</summary>
    public static bool IsUsers(Type type) => !PlanWriter.IsPlatform(type.Assembly) && !OwnAssemblies.Includes(type.Assembly);

    /// <summary>Whether only a value shows which members it has.</summary>
    public static bool IsOpen(Type type) => type.IsInterface || type.IsAbstract || type == typeof(object);

    /// <summary>Describes a type, given a function that returns the parts that its serializer writes.</summary>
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
        var described = Describe(root, type => PartsOf(type, codecs));
        var parts = described.ConvertAll(part => part.Member is null || !IsUsers(described[part.Parent].Type!) ? part : part with
        {
            Name = part.Member.GetCustomAttribute<StoredNameAttribute>()?.Name ?? part.Name,
            HasOtherDefault = MemberDefaults.HasOtherThanZero(described[part.Parent].Type!, part.Member),
        });

        // A simple type's name follows from its kind, but an enum's does not.
        var needsName = parts[0].Kind == ValueKind.Other || !SimpleTypes.IsSimple(parts[0].Kind) || root.IsEnum;
        var name = needsName ? NameOf(root) : "";
        return new KnownShape(new TypeShape(name.Length <= MaxNameLength ? name : name[..MaxNameLength], parts));
    }

    private static TypeParts? PartsOf(Type type, ICodecProvider codecs)
    {
        if (IsOpen(type))
            return null;
        if (type.IsDefined(typeof(GenerateSerializerAttribute), inherit: false))
        {
            var layers = LayersOf(type);
            var members = layers.SelectMany(SerializedMembers.Of);
            return new(type, ValueKind.Composite, (uint)layers.Count, members, SerializedMembers.HasParameters(type));
        }

        // Lists and arrays have the same wire format.
        if (type.IsSZArray)
            return new(type, ValueKind.Generic, HashOf(typeof(List<>)), [(0, type.GetElementType()!, null)]);
        if (SurrogateOf(type, codecs) is { } surrogate)
            return PartsOf(surrogate, codecs);
        return type.IsGenericType
            ? new(type, ValueKind.Generic, HashOf(type.GetGenericTypeDefinition()), type.GetGenericArguments()
                .Select((argument, place) => ((uint)place, argument, (MemberInfo?)null)))
            : null;
    }

    /// <summary>Returns the classes in the type's hierarchy that Orleans serializes, base class first.</summary>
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

    /// <summary>Returns the surrogate that Orleans serializes instead of a type, or null if no converter is registered.</summary>
    private static Type? SurrogateOf(Type type, ICodecProvider codecs) =>
        codecs.TryGetCodec(type)?.GetType() is { IsGenericType: true } codec
        && (codec.GetGenericTypeDefinition() == typeof(SurrogateCodec<,,>)
            || codec.GetGenericTypeDefinition() == typeof(ValueTypeSurrogateCodec<,,>))
            ? codec.GetGenericArguments()[1]
            : null;

    // Any stable hash works. A collision only makes two generic definitions compare as equal.
    private static uint HashOf(Type definition) => StableHash.ComputeHash(definition.FullName!);

    public static string NameOf(Type type) => type.IsGenericType
        ? $"{type.Name.Split('`')[0]}<{string.Join(", ", type.GetGenericArguments().Select(NameOf))}>"
        : type.Name;
}

/// <summary>The serialized parts of a type or of its surrogate.</summary>
internal sealed record TypeParts(
    Type Type, ValueKind Kind, uint Detail, IEnumerable<(uint Key, Type Type, MemberInfo? Member)> Parts, bool? HasParameters = null);

/// <summary>The shape of one of this program's types, with its encoded form.</summary>
internal sealed class KnownShape(TypeShape shape)
{
    public TypeShape Shape => shape;

    public byte[] Bytes { get; } = shape.Encode();

    public byte[] Names { get; } = shape.EncodeNames();

    /// <summary>Whether it has a user's class or enum. Cluster's own types keep their IDs and numbers, so they need no names.</summary>
    public bool NeedsNames { get; } =
        shape.Parts.Any(part => (part.Kind == ValueKind.Composite || part.Values is not null) && TypeShapes.IsUsers(part.Type!));

    /// <summary>Whether a value may contain a user's class, to which another build may have added members.</summary>
    public bool MayGrow { get; } =
        shape.Parts.Any(part => TypeShapes.IsOpen(part.Type!) || (part.Kind == ValueKind.Composite && TypeShapes.IsUsers(part.Type!)));

    /// <summary>The encoded shape that follows a value with no other embedded types.</summary>
    public byte[] Alone => field ??= Encode([this]);

    /// <summary>
    /// Whether stored shapes are this one alone. Those that 0.4.0 and earlier stored lack its end: the defaults, or also the names.
    /// </summary>
    public bool Describes(ReadOnlySpan<byte> stored) => Alone.AsSpan().StartsWith(stored);

    public static byte[] Encode(List<KnownShape> shapes) => shapes.Exists(known => known.NeedsNames)
        ? [.. shapes.SelectMany(known => known.Bytes), .. shapes.SelectMany(known => known.Names), .. DefaultsOf(shapes)]
        : [.. shapes.SelectMany(known => known.Bytes)];

    private static IEnumerable<byte> DefaultsOf(List<KnownShape> shapes) =>
        shapes.Exists(known => known.Shape.Parts.Any(part => part.HasOtherDefault))
            ? shapes.SelectMany(known => known.Shape.EncodeDefaults())
            : [];
}
