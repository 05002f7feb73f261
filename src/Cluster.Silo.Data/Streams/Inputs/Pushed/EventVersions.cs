using System.Globalization;
using System.Text.Json;
using Cluster.Data.Pipelines;
using Cluster.Formats;
using Cluster.Shapes;
using Cluster.Streams.Protocol;
using ValueKind = Cluster.Shapes.ValueKind;

namespace Cluster.Silo.Streams.Inputs.Pushed;

/// <summary>
/// Finds waiting events that fit a new type, but would lose a value or change their meaning. Once an input's type has changed, its events
/// end with a tab, a carriage return and one space for each earlier type. They remain JSON, so silos of all versions can read them.
/// </summary>
internal sealed class EventVersions(StreamPiece input)
{
    private readonly TypeShape _own = ShapeOf(input.Shapes!);
    private readonly TypeShape[] _earlier = Array.ConvertAll(input.EarlierShapes!.Split('\n')[..^1], ShapeOf);

    private static ReadOnlySpan<byte> Separator => "\t\r"u8;

    /// <summary>Marks events as accepted for an input's current type.</summary>
    public static byte[][] Mark(byte[][] events, StreamPiece input) => input.EarlierShapes.AsSpan().Count('\n') is > 0 and var version
        ? Array.ConvertAll<byte[], byte[]>(events, content => [.. content, .. Separator, .. Enumerable.Repeat((byte)' ', version)])
        : events;

    /// <exception cref="JsonException">The event meant something else to the type for which it was accepted.</exception>
    public void Check(byte[] content)
    {
        var trimmed = new ReadOnlySpan<byte>(content).TrimEnd((byte)' ');
        var version = trimmed.EndsWith(Separator) ? content.Length - trimmed.Length : 0;
        if (version < _earlier.Length)
        {
            using var json = JsonDocument.Parse(content);
            Check(json.RootElement, _earlier[version], 0, 0);
        }
    }

    private static TypeShape ShapeOf(string shapes) => StoredTypes.Read(shapes)[StoredType.Left];

    /// <summary>The member that matches a field, or 0.</summary>
    private static int Find(TypeShape shape, int parent, string name) =>
        shape.PartsOf(parent).FirstOrDefault(member => ColumnNames.Match(shape.Parts[member].Name!, name) >= NameMatch.Words);

    private static void CheckEnum(string text, ShapePart old, ShapePart next)
    {
        if (old.Values is not null && next.Values is not null && long.TryParse(text, CultureInfo.InvariantCulture, out var number)
            && !old.Values.Intersect(next.Values).Any(member => member.Value == number) && new EnumMap(old, next).Change is { } change)
        {
            throw new JsonException($"It has an enum as the number {text}, and {change}.");
        }
    }

    private void Check(JsonElement value, TypeShape earlier, int stored, int own)
    {
        if (value.ValueKind != JsonValueKind.Null && TupleNames.Moved(earlier.Parts[stored], _own.Parts[own]) is { } moved)
            throw new JsonException($"The tuple element {moved} has moved.");

        (stored, own) = (earlier.First(stored), _own.First(own));
        var (oldItem, item) = (earlier.PartsOf(stored).FirstOrDefault(), _own.PartsOf(own).FirstOrDefault());
        switch (value.ValueKind, earlier.Parts[stored].Kind, _own.Parts[own].Kind)
        {
            case (JsonValueKind.Number or JsonValueKind.String, _, _):
                CheckEnum(value.ToString(), earlier.Parts[stored], _own.Parts[own]);
                break;
            case (JsonValueKind.Object, ValueKind.Composite, ValueKind.Composite):
                CheckFields(value, earlier, stored, own);
                break;
            case (JsonValueKind.Array, ValueKind.Generic, ValueKind.Generic):
                foreach (var element in value.EnumerateArray())
                    Check(element, earlier, oldItem, item);

                break;
            case (JsonValueKind.Object, ValueKind.Generic, ValueKind.Generic):
                // A dictionary is described as a collection of pairs.
                foreach (var entry in value.EnumerateObject())
                    Check(JsonSerializer.SerializeToElement(KeyValuePair.Create(entry.Name, entry.Value)), earlier, oldItem, item);

                break;
        }
    }

    private void CheckFields(JsonElement value, TypeShape earlier, int stored, int own)
    {
        var fields = value.EnumerateObject()
            .Select(field => (field.Value, Old: Find(earlier, stored, field.Name), Next: Find(_own, own, field.Name))).ToList();
        foreach (var (inner, old, next) in fields.Where(field => field.Old > 0 && field.Value.ValueKind != JsonValueKind.Null))
        {
            if (next > 0)
            {
                Check(inner, earlier, old, next);
            }
            else if (_own.PartsOf(own).Except(fields.Select(field => field.Next)).Select(member => _own.Parts[member].Name!)
                .FirstOrDefault(name => Find(earlier, stored, name) == 0) is { } added)
            {
                throw new JsonException($"Its property {earlier.Parts[old].Name} is gone, and may have been renamed to {added}.");
            }
        }
    }
}
