using System.Text.Json;
using System.Text.Json.Serialization;
using Cluster.Data.Pipelines;
using Cluster.Shapes;

namespace Cluster.Streams.Protocol;

/// <summary>Stores and compares the shapes of a piece's types, each under its <see cref="StoredType.Role"/>.</summary>
internal static class StoredTypes
{
    private static readonly JsonSerializerOptions Compact = new() { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault };

    public static string Write(IEnumerable<StoredType> types) => Write(types.ToDictionary(type => type.Role, type => type.Describe()));

    public static Dictionary<string, TypeShape> Read(string? text) =>
        text is null ? [] : JsonSerializer.Deserialize<Dictionary<string, TypeShape>>(text, Compact)!;

    /// <summary>The layouts of a piece's state, or null if it is stored as its build's types are.</summary>
    public static Dictionary<string, TypeShape>? LayoutsOf(StreamPiece piece) => piece.Layouts is null ? null : Read(piece.Layouts);

    public static bool HasEnum(StreamPiece piece) =>
        Read(piece.Shapes).Values.Any(shape => shape.Parts.Any(part => part.Values is not null));

    /// <summary>Whether two builds serialize a piece's values identically, according to their type descriptions.</summary>
    public static bool AreSame(StreamPiece old, StreamPiece next) =>
        Compare(Read(old.Shapes), next).Values.All(change => (change.Difference ?? change.Carried) is null);

    /// <summary>Why a piece cannot read what another has stored, or null if it can.</summary>
    public static string? Difference(StreamPiece old, StreamPiece next) => Compare(Read(old.Layouts ?? old.Shapes), next)
        .Select(role => role.Value switch
        {
            { Difference: { } difference } => $"in its {role.Key}, {difference}",
            { Carried: { } change } when role.Key.StartsWith(StoredType.Ranked, StringComparison.Ordinal) =>
                $"in its {role.Key}, {change}, and the state is ordered by that value",
            _ => null,
        })
        .FirstOrDefault(difference => difference is not null);

    /// <summary>The <see cref="StreamPiece.Layouts"/> with which an operator continues the state of another.</summary>
    public static string? CarriedLayouts(StreamPiece old, StreamPiece next)
    {
        var changes = Compare(Read(old.Layouts ?? old.Shapes), next);
        return changes.Values.All(change => change.Carried is null) ? null : Write(Read(next.Shapes).ToDictionary(
            role => role.Key, role => changes.TryGetValue(role.Key, out var change) ? RowShapes.LayoutOf(change) : role.Value));
    }

    private static Dictionary<string, ShapeChange> Compare(Dictionary<string, TypeShape> stored, StreamPiece next) => Read(next.Shapes)
        .Where(role => stored.ContainsKey(role.Key))
        .ToDictionary(role => role.Key, role => new ShapeChange(stored[role.Key], role.Value, StoredForm.Row));

    private static string Write(Dictionary<string, TypeShape> shapes) => JsonSerializer.Serialize(shapes, Compact);
}
