using System.Text;

namespace Cluster.Registers.Typing;

/// <summary>One part of a <see cref="TypeShape"/>.</summary>
/// <param name="Parent">The index of the part that this one belongs to; -1 for the type as a whole.</param>
/// <param name="Key">Which part of its parent it is: the member's id, or the place of a type argument.</param>
/// <param name="Kind">What it is.</param>
/// <param name="MayBeNull">Whether it may hold null.</param>
/// <param name="Detail">
/// Of a composite the number of its layers, base classes included; of a generic type a hash of its name; of a repeated one the index of its
/// first description.
/// </param>
internal readonly record struct ShapePart(int Parent, uint Key, ValueKind Kind, bool MayBeNull, uint Detail);

/// <summary>
/// What a value was made of when it was written: the types of its members by their ids, which is all that Orleans' serializer goes by and
/// does not write down. Names play no part, so classes and members may be renamed; members that only one side knows are passed over.
/// </summary>
/// <param name="Name">The type's name, for people.</param>
/// <param name="Parts">The parts, each after its parent. The first is the type as a whole.</param>
internal sealed record TypeShape(string Name, IReadOnlyList<ShapePart> Parts)
{
    private const byte Nullable = 0x80;

    public ValueKind Kind => Parts[0].Kind;

    /// <summary>Reads shapes that stand one behind the other.</summary>
    /// <exception cref="FormatException">The bytes are no shapes.</exception>
    public static IReadOnlyList<TypeShape> Decode(ReadOnlySpan<byte> bytes)
    {
        try
        {
            using var reader = new BinaryReader(new MemoryStream(bytes.ToArray(), writable: false), Encoding.UTF8);
            var shapes = new List<TypeShape>();
            while (reader.BaseStream.Position < bytes.Length)
                shapes.Add(Decode(reader));
            return shapes;
        }
        catch (EndOfStreamException exception)
        {
            throw new FormatException("The description of a stored value's type is cut short.", exception);
        }
    }

    public byte[] Encode()
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes, Encoding.UTF8);
        writer.Write(Name);
        writer.Write7BitEncodedInt(Parts.Count);
        foreach (var part in Parts)
        {
            writer.Write7BitEncodedInt(part.Parent + 1);
            writer.Write7BitEncodedInt((int)part.Key);
            writer.Write((byte)((byte)part.Kind | (part.MayBeNull ? Nullable : 0)));
            if (HasDetail(part.Kind))
                writer.Write7BitEncodedInt((int)part.Detail);
        }

        writer.Flush();
        return bytes.ToArray();
    }

    /// <summary>Looks whether a value of this shape is read rightly by a program whose type has another one.</summary>
    /// <returns>Why not; null if it is.</returns>
    public string? Differs(TypeShape own) => Differs(own, 0, 0, "", []);

    private static TypeShape Decode(BinaryReader reader)
    {
        var (name, parts) = (reader.ReadString(), new ShapePart[reader.Read7BitEncodedInt()]);
        for (var index = 0; index < parts.Length; index++)
        {
            var (parent, key, coded) = (reader.Read7BitEncodedInt() - 1, (uint)reader.Read7BitEncodedInt(), reader.ReadByte());
            var kind = (ValueKind)(coded & ~Nullable);
            parts[index] = new ShapePart(
                parent, key, kind, (coded & Nullable) != 0, HasDetail(kind) ? (uint)reader.Read7BitEncodedInt() : 0);
        }

        return parts.Length > 0
            ? new TypeShape(name, parts)
            : throw new FormatException("The description of a stored value's type is empty.");
    }

    private static bool HasDetail(ValueKind kind) => kind is ValueKind.Composite or ValueKind.Generic or ValueKind.Repeated;

    private static int First(TypeShape shape, int index) =>
        shape.Parts[index].Kind == ValueKind.Repeated ? (int)shape.Parts[index].Detail : index;

    private static string Describe(ShapePart part) => part.Kind switch
    {
        ValueKind.Composite => "a class or struct",
        ValueKind.Generic => "a collection or another generic type",
        _ => SimpleTypes.NameOf(part.Kind),
    };

    private string? Differs(TypeShape own, int stored, int wanted, string path, HashSet<(int, int)> compared)
    {
        var mayBeNull = Parts[stored].MayBeNull && !own.Parts[wanted].MayBeNull;
        (stored, wanted) = (First(this, stored), First(own, wanted));
        if (!compared.Add((stored, wanted)))
            return null;
        var (there, here) = (Parts[stored], own.Parts[wanted]);
        if (there.Kind == ValueKind.Other || here.Kind == ValueKind.Other)
            return null;
        var what = path.Length == 0 ? "it" : $"member {path}";
        if (there.Kind != here.Kind || !HasDetail(there.Kind))
            return SimpleTypes.IsReadExactly(there.Kind, here.Kind) ? null : $"{what} was {Describe(there)} and is {Describe(here)} here";
        if (there.Detail != here.Detail)
            return there.Kind == ValueKind.Composite
                ? $"{what} had {there.Detail} serialized classes above each other and has {here.Detail} here"
                : $"{what} was another generic type";
        if (mayBeNull && path.Length > 0)
            return $"{what} could be null and can't be here";
        foreach (var part in own.PartsOf(wanted))
        {
            var before = PartsOf(stored).FirstOrDefault(other => Parts[other].Key == own.Parts[part].Key, -1);
            var place = there.Kind == ValueKind.Composite ? MemberKey.Describe(own.Parts[part].Key) : $"<{own.Parts[part].Key}>";
            if (before >= 0
                && Differs(own, before, part, path.Length == 0 || place[0] == '<' ? path + place : $"{path}.{place}", compared) is { } why)
                return why;
        }

        return null;
    }

    private IEnumerable<int> PartsOf(int parent) =>
        Enumerable.Range(parent + 1, Parts.Count - parent - 1).Where(index => Parts[index].Parent == parent);
}
