using Cluster.Data.Pipelines;
using Orleans.Serialization;

namespace Cluster.Shapes;

/// <summary>Rewrites a value that Orleans serialized for another build, as this build would have serialized it.</summary>
/// <param name="serializer">The serializer.</param>
/// <param name="named">The changes of the runtime types that the value names because they differ from the declared types.</param>
/// <param name="missing">A derived type that the value names and this build lacks, or null.</param>
internal sealed class WireCarrier(Serializer serializer, Dictionary<Type, ShapeChange> named, string? missing)
{
    private readonly HashSet<WireField> _carried = [];

    /// <exception cref="InvalidCastException">The value cannot be carried over.</exception>
    public byte[] Carry(ReadOnlySpan<byte> value, ShapeChange change)
    {
        var root = WireField.Parse(serializer, value);
        Carry(root, change, 0, 0);
        return root.ToArray(serializer);
    }

    /// <summary>Returns an object's fields with their members' keys, or null if the object does not have the stored layout.</summary>
    public static List<(uint Key, WireField Field)>? MembersOf(WireField value, ShapeChange change, int stored, int own)
    {
        var next = change.Own.Parts[own];
        var sections = (change.Stored.Parts[stored].HasParameters ?? next.HasParameters) == true ? 2 : 1;
        return value.Sections.Count != next.Detail * sections ? null : value.Sections.SelectMany((section, index) => section.Select(
            member => (MemberKey.Of(index / sections, member.Id, isParameter: sections == 2 && index % 2 == 0), member.Field))).ToList();
    }

    /// <summary>Returns a collection's items with the parts that describe them, or null if its layout is not known.</summary>
    /// <remarks>Orleans writes the items after a count or a comparer. Their types cycle through the type arguments.</remarks>
    public static IEnumerable<(WireField Field, int Stored, int Own)>? ItemsOf(WireField value, ShapeChange change, int stored, int own)
    {
        var type = change.Own.Parts[own].Type!;
        var (isWrapped, firstId) = (type.IsArray ? "List" : type.Name.Split('`')[0]) switch
        {
            "KeyValuePair" => (false, 0),
            "List" or "Queue" or "Tuple" or "ValueTuple" or "EnumerableCodec" or "ListInterfaceCodec" or "ReadOnlyListInterfaceCodec"
                or "CollectionInterfaceCodec" or "ReadOnlyCollectionInterfaceCodec" => (false, 1),
            "HashSet" or "Dictionary" => (false, 2),
            "ImmutableArray" or "ImmutableList" or "ImmutableHashSet" => (true, 1),
            "ImmutableDictionary" => (true, 2),
            _ => (false, -1),
        };
        var items = isWrapped ? value.Sections[0].Find(member => member.Id == 0).Field?.Content : value;
        var arguments = change.Match(stored, own).OrderBy(argument => argument.Key).ToList();
        return firstId < 0 ? null : (items?.Sections ?? []).SelectMany(section => section).Where(item => item.Id >= firstId)
            .Select((item, index) => (item.Field, arguments[index % arguments.Count].Key, arguments[index % arguments.Count].Value));
    }

    private static InvalidCastException Unsupported(ShapeChange change, int stored, int own) => new(
        $"{change.At(stored, own).Carried}, which cannot be carried over inside {TypeShapes.NameOf(change.Own.Parts[own].Type!)}.");

    private void Carry(WireField field, ShapeChange? change = null, int stored = 0, int own = 0)
    {
        // Orleans would read it as the declared base type. The root has been compared with its stored shape already.
        if (field.HasUnknownType && missing is not null && _carried.Count > 0)
            throw new InvalidCastException($"it contains a {missing}, and this build has no such type.");

        if (field.IsNull || !_carried.Add(field.Content))
            return;

        if (field.Type is { } type && change?.Own.Parts[own].Values is null && named.TryGetValue(type, out var ofType))
            (change, stored, own) = (ofType, 0, 0);

        var content = field.Content;
        if (change?.At(stored, own).Carried is not null)
        {
            (stored, own) = (change.Stored.First(stored), change.Own.First(own));
            var (old, next) = (change.Stored.Parts[stored], change.Own.Parts[own]);
            if (next.Values is not null)
            {
                var number = EnumMap.NumberOf(SimpleTypes.Read(old.Kind, serializer, content.ToArray(serializer))!);
                field.Set(WireField.Of(serializer, next.Type!, Enum.ToObject(next.Type!, new EnumMap(old, next).Translate(number))));
            }
            else if (next.Kind == ValueKind.Composite)
            {
                CarryMembers(content, change, stored, own);
            }
            else
            {
                foreach (var item in ItemsOf(content, change, stored, own) ?? throw Unsupported(change, stored, own))
                    Carry(item.Field, change, item.Stored, item.Own);
            }
        }

        // An unchanged part may still hold a derived value whose type has changed.
        foreach (var (_, inner) in content.Sections.SelectMany(section => section))
            Carry(inner);
    }

    private void CarryMembers(WireField value, ShapeChange change, int stored, int own)
    {
        var next = change.Own.Parts[own];
        var (layers, after) = ((int)next.Detail, next.HasParameters == true ? 2 : 1);
        var members = change.Stored.PartsOf(stored).ToDictionary(index => change.Stored.Parts[index].Key);
        var fields = MembersOf(value, change, stored, own) ?? throw Unsupported(change, stored, own);
        value.Sections = [.. Enumerable.Range(0, layers * after).Select(_ => new List<(uint, WireField)>())];
        foreach (var (key, field) in fields)
        {
            if (!members.TryGetValue(key, out var old))
            {
                // Shapes that 0.3.0 and earlier stored omit some members. In a later shape, this is an ID that Orleans derived from a name.
                Put(key, change.Stored.Parts[stored].HasParameters is null ? field : throw Unsupported(change, stored, own));
            }
            else if (change.Match(stored, own).TryGetValue(old, out var continued))
            {
                Carry(field, change, old, continued);
                Put(change.Own.Parts[continued].Key, field);
            }
        }

        foreach (var added in change.Added(stored, own).Select(index => change.Own.Parts[index]))
        {
            if (MemberDefaults.MissedByOrleans(next.Type, added.Member) is { } initial
                && (members.ContainsKey(added.Key) || !fields.Exists(member => member.Key == added.Key)))
            {
                var field = WireField.Of(serializer, RecordShape.TypeOf(added.Member!), initial);
                _carried.Add(field);
                Put(added.Key, field);
            }
        }

        void Put(uint key, WireField field) =>
            value.Sections[(MemberKey.LayerOf(key) * after) + (MemberKey.IsParameter(key) ? 0 : after - 1)]
                .Add((MemberKey.IdOf(key), field));
    }
}
