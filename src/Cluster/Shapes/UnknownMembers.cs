using Orleans.Serialization;

namespace Cluster.Shapes;

/// <summary>Searches a stored value for data that this build would erase by reading the value and writing it back.</summary>
/// <param name="serializer">The serializer.</param>
/// <param name="named">The changes of the runtime types that the value names because they differ from the declared types.</param>
internal sealed class UnknownMembers(Serializer serializer, Dictionary<Type, ShapeChange> named)
{
    private readonly HashSet<WireField> _searched = [];

    /// <summary>Returns the first member that this build lacks and that has data, or null.</summary>
    public UnknownMember? Find(WireField field, ShapeChange? change = null, int stored = 0, int own = 0)
    {
        if (field.IsNull || !_searched.Add(field.Content))
            return null;

        if (field.Type is { } type && named.TryGetValue(type, out var ofType))
            (change, stored, own) = (ofType, 0, 0);

        // A part that loses nothing itself may still hold a derived value that does.
        if (change?.At(stored, own) is not { Difference: null, Unknown: { } possible })
            return First(field.Content.Sections.SelectMany(section => section).Select(inner => Find(inner.Field)));

        (stored, own) = (change.Stored.First(stored), change.Own.First(own));
        if (change.Own.Parts[own].Kind != ValueKind.Composite)
        {
            var items = WireCarrier.ItemsOf(field.Content, change, stored, own);
            return items is null ? possible : First(items.Select(item => Find(item.Field, change, item.Stored, item.Own)));
        }

        var members = change.Stored.PartsOf(stored).ToDictionary(index => change.Stored.Parts[index].Key);
        var fields = WireCarrier.MembersOf(field.Content, change, stored, own);
        return fields is null ? possible : First(fields.Select(member =>
            !members.TryGetValue(member.Key, out var old) ? possible
            : change.Match(stored, own).TryGetValue(old, out var next) ? Find(member.Field, change, old, next)
            : IsBlank(member.Field, change.Stored.Parts[old]) ? null
            : change.UnknownOf(old, own)));
    }

    private static UnknownMember? First(IEnumerable<UnknownMember?> found) => found.FirstOrDefault(member => member is not null);

    /// <summary>Whether the build that wrote a member would read the same value if the member were missing.</summary>
    private bool IsBlank(WireField field, ShapePart part)
    {
        if (part.HasOtherDefault || part.MayBeNull || !SimpleTypes.IsSimple(part.Kind))
            return !part.HasOtherDefault && field.IsNull;

        var value = SimpleTypes.Read(part.Kind, serializer, field.Content.ToArray(serializer))!;
        return value.Equals(MemberDefaults.ZeroOf(value.GetType()));
    }
}

/// <summary>A stored member that a type of this build neither has nor lists as removed.</summary>
internal sealed record UnknownMember(Type Owner, string Name);
