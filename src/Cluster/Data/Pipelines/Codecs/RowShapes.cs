using System.Reflection;
using Cluster.Shapes;

namespace Cluster.Data.Pipelines;

/// <summary>
/// The shapes of types as a <see cref="CodecSet"/> writes them. A layout is the shape in which a later build keeps writing: with the stored
/// order of members and the stored numbers of enums. Equal values then keep equal bytes, and keys stay in their key groups.
/// </summary>
internal static class RowShapes
{
    /// <summary>Describes a type, with the defaults of its members as some codecs write them.</summary>
    public static TypeShape Of(Type type, CodecSet codecs)
    {
        var parts = TypeShapes.Describe(type, PartsOf);
        return new("", parts.ConvertAll(part => part with
        {
            Default = part.Member is not null ? DefaultOf(parts[part.Parent].Type!, part, codecs) : null,
        }));
    }

    /// <summary>The type of a collection's items, or null for another type.</summary>
    public static Type? ItemOf(Type type) => type.IsArray ? type.GetElementType()
        : !PlanWriter.IsPlatform(type.Assembly) ? null
        : type.GetInterfaces().Prepend(type)
            .FirstOrDefault(items => items.IsGenericType && items.GetGenericTypeDefinition() == typeof(IEnumerable<>))
            ?.GetGenericArguments()[0];

    /// <summary>The layout that continues a stored one. The change must have no difference.</summary>
    public static TypeShape LayoutOf(ShapeChange change)
    {
        List<ShapePart> parts = [];
        Dictionary<(int?, int), int> laidOut = [];
        Add(0, 0, change.Stored.Parts[0]);
        return change.Stored with { Parts = parts };

        void Add(int? stored, int own, ShapePart place)
        {
            place = place with { Elements = change.Own.Parts[own].Elements };
            (stored, own) = (stored is { } repeated ? change.Stored.First(repeated) : null, change.Own.First(own));
            var (next, index) = (change.Own.Parts[own], parts.Count);
            if (next.Kind == ValueKind.Composite && !laidOut.TryAdd((stored, own), index))
            {
                parts.Add(place with { Kind = ValueKind.Repeated, Detail = (uint)laidOut[(stored, own)] });
                return;
            }

            var values = stored is null || next.Values is null ? next.Values : EnumMap.Extend(change.Stored.Parts[stored.Value], next);
            parts.Add(place with { Kind = next.Kind, Detail = next.Detail, IsFlags = next.IsFlags, Values = values });
            var kept = stored is null ? [] : change.Match(stored.Value, own);
            var key = 0u;
            foreach (var (old, continued) in kept.OrderBy(member => member.Key))
                Add(old, continued, change.Stored.Parts[old] with { Parent = index, Key = key++ });

            foreach (var added in change.Own.PartsOf(own).Except(kept.Values))
                Add(null, added, change.Own.Parts[added] with { Parent = index, Key = key++, IsAdded = stored is not null });
        }
    }

    private static TypeParts? PartsOf(Type type)
    {
        if (ItemOf(type) is { } item)
        {
            // Sets and dictionaries are written with their comparer, and all lists alike.
            var kind = type.IsArray || type.IsAssignableFrom(typeof(List<>).MakeGenericType(item)) ? 0 : type.GetGenericArguments().Length;
            return new(type, ValueKind.Generic, (uint)kind, [(0, item, null)]);
        }

        try
        {
            return new(type, ValueKind.Composite, 0, [.. RecordShape.Of(type).Members.Select(
                (member, place) => ((uint)place, RecordShape.TypeOf(member), (MemberInfo?)member))]);
        }
        catch (CannotTravelException)
        {
            // A source's events need no codec. Where one is needed, the start of the stream has reported this.
            return null;
        }
    }

    private static byte[]? DefaultOf(Type owner, ShapePart part, CodecSet codecs)
    {
        try
        {
            return MemberDefaults.TryGet(owner, part.Member, out var value)
                ? Values.Write(codecs, RecordShape.TypeOf(part.Member!), value)
                : null;
        }
        catch (CannotTravelException)
        {
            // An initial value that cannot be stored, such as a derived record, does not count as a default.
            return null;
        }
    }
}
