using System.Globalization;
using System.Reflection;
using System.Text;
using System.Text.Json.Serialization;

namespace Cluster.Shapes;

/// <summary>One part of a <see cref="TypeShape"/>.</summary>
/// <param name="Parent">The index of the part that this one belongs to; -1 for the type as a whole.</param>
/// <param name="Key">Identifies the part within its parent: a member's key, or a type argument's position.</param>
/// <param name="Kind">The kind of value.</param>
/// <param name="MayBeNull">Whether it may hold null.</param>
/// <param name="Detail">
/// For a composite, the number of layers, including base classes. For a generic type, a hash of its name. For a repeated type, the index of
/// its first description.
/// </param>
internal readonly record struct ShapePart(int Parent, uint Key, ValueKind Kind, bool MayBeNull, uint Detail)
{
    /// <summary>The member's name. Shapes that 0.3.0 and earlier stored have none.</summary>
    public string? Name { get; init; }

    /// <summary>The members of an enum.</summary>
    public Dictionary<string, long>? Values { get; init; }

    public bool IsFlags { get; init; }

    /// <inheritdoc cref="TupleNames.Of"/>
    public string[]? Elements { get; init; }

    /// <summary>Whether Orleans writes a composite's constructor parameters in a separate section; null if unknown.</summary>
    public bool? HasParameters { get; init; }

    /// <summary>In a row, the bytes of the member's default.</summary>
    public byte[]? Default { get; init; }

    /// <summary>In a layout, whether rows may have been stored without this member.</summary>
    public bool IsAdded { get; init; }

    /// <inheritdoc cref="MemberDefaults.HasOtherThanZero"/>
    [JsonIgnore]
    public bool HasOtherDefault { get; init; }

    /// <summary>The serialized type. Null if the shape was read from storage.</summary>
    [JsonIgnore]
    public Type? Type { get; init; }

    /// <summary>The property or field. Null if the shape was read from storage.</summary>
    [JsonIgnore]
    public MemberInfo? Member { get; init; }
}

/// <summary>
/// The structure of a type when a value was written: the names, positions and types of its members, which the serialized value omits.
/// <see cref="ShapeChange"/> compares two shapes.
/// </summary>
/// <param name="Name">The type's display name.</param>
/// <param name="Parts">The parts, each after its parent. The first is the type as a whole.</param>
internal sealed record TypeShape(string Name, IReadOnlyList<ShapePart> Parts)
{
    private const byte Nullable = 0x80;
    private const string NamesMark = "names ";
    private const string DefaultsMark = "defaults ";

    [JsonIgnore]
    public ValueKind Kind => Parts[0].Kind;

    /// <summary>Reads consecutive shapes, and applies the member names that are encoded after them.</summary>
    /// <exception cref="FormatException">The bytes are not valid shapes.</exception>
    public static IReadOnlyList<TypeShape> Decode(ReadOnlySpan<byte> bytes)
    {
        try
        {
            using var reader = new BinaryReader(new MemoryStream(bytes.ToArray(), writable: false), Encoding.UTF8);
            var shapes = new List<TypeShape>();
            while (reader.BaseStream.Position < bytes.Length)
                shapes.Add(Decode(reader));
            var (names, defaults) = (TextsOf(shapes, NamesMark), TextsOf(shapes, DefaultsMark));
            return names.Count == 0
                ? shapes
                : [.. names.Select((text, index) => shapes[index].WithNames(text).WithDefaults(defaults.ElementAtOrDefault(index)))];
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

    /// <summary>Encodes the names, which <see cref="Encode"/> leaves out, as one more shape.</summary>
    public byte[] EncodeNames()
    {
        var parts = Parts.Select(part => string.Join(
            ' ',
            [
                Uri.EscapeDataString(part.Name ?? ""),
                part.Values is not null ? (part.IsFlags ? "F" : "E") : part.HasParameters switch { true => "R", false => "C", _ => "" },
                .. (part.Values ?? []).Select(value => FormattableString.Invariant($"{Uri.EscapeDataString(value.Key)} {value.Value}")),
                .. (part.Elements ?? []).Select(name => Uri.EscapeDataString(name)),
            ]).TrimEnd());
        return EncodeText(NamesMark + string.Join(',', parts));
    }

    /// <summary>Encodes the indexes of the parts that have a default other than zero, as one more shape.</summary>
    public byte[] EncodeDefaults() =>
        EncodeText(DefaultsMark + string.Join(' ', Parts.Index().Where(part => part.Item.HasOtherDefault).Select(part => part.Index)));

    /// <summary>Encodes a text as the name of a shape, which readers of the value skip.</summary>
    public static byte[] EncodeText(string text) => new TypeShape(text, [new ShapePart(-1, 0, ValueKind.Other, false, 0)]).Encode();

    /// <summary>The index of the part that describes a part's type.</summary>
    public int First(int index) => Parts[index].Kind == ValueKind.Repeated ? (int)Parts[index].Detail : index;

    public ValueKind KindOf(ShapePart part) => part.Kind == ValueKind.Repeated ? Parts[(int)part.Detail].Kind : part.Kind;

    public IEnumerable<int> PartsOf(int parent) =>
        Enumerable.Range(parent + 1, Parts.Count - parent - 1).Where(index => Parts[index].Parent == parent);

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

    private static List<string> TextsOf(List<TypeShape> shapes, string mark) =>
        [.. shapes.Where(shape => shape.Name.StartsWith(mark, StringComparison.Ordinal)).Select(shape => shape.Name[mark.Length..])];

    private static bool HasDetail(ValueKind kind) => kind is ValueKind.Composite or ValueKind.Generic or ValueKind.Repeated;

    private static ShapePart WithNames(ShapePart part, string text)
    {
        var words = Array.ConvertAll(text.Split(' '), word => Uri.UnescapeDataString(word));
        var kind = words.ElementAtOrDefault(1);
        return part with
        {
            Name = words[0].Length > 0 ? words[0] : null,
            HasParameters = kind is "R" or "C" ? kind == "R" : null,
            IsFlags = kind == "F",
            Elements = kind is not ("E" or "F") && words.Length > 2 ? words[2..] : null,
            Values = kind is "E" or "F"
                ? words.Skip(2).Chunk(2).ToDictionary(pair => pair[0], pair => long.Parse(pair[1], CultureInfo.InvariantCulture))
                : null,
        };
    }

    private TypeShape WithNames(string names) => this with { Parts = [.. Parts.Zip(names.Split(','), WithNames)] };

    private TypeShape WithDefaults(string? indexes) => indexes?.Split(' ') is { } listed
        ? this with { Parts = [.. Parts.Select((part, index) => part with { HasOtherDefault = listed.Contains($"{index}") })] }
        : this;
}
