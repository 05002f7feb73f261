using System.Reflection;
using System.Text.Json.Serialization;
using Cluster.Shapes;

namespace Cluster.Data.Pipelines;

/// <summary>A type whose values an operator of a stream stores.</summary>
/// <param name="Role">How the operator uses the values. The string is stored, and appears in messages.</param>
/// <param name="Type">The type.</param>
internal sealed record StoredType(string Role, Type Type)
{
    public const string Key = "key";
    public const string State = "state";
    public const string Left = "event";
    public const string Right = "joined row";
    public const string Row = "row";
    public const string Late = "late event";

    /// <summary>The role prefix for values whose encoding must preserve order, and so cannot use another layout.</summary>
    public const string Ranked = "compared value";

    /// <summary>Whether a key is written by <see cref="CodecSet.ForEquality"/>.</summary>
    public bool FollowsEquals { get; init; }

    /// <summary>Text that follows the type directly in the operator's form.</summary>
    public string? Suffix { get; init; }

    /// <summary>The name of the shape. A layout keeps that of the first build.</summary>
    public string Name { get; init; } = "";

    /// <summary>Whether the values are stored as JSON, where an attribute may name a member.</summary>
    public bool IsJson { get; init; }

    /// <inheritdoc cref="ShapePart.Elements"/>
    public string[]? Elements { get; init; }

    public TypeShape Describe()
    {
        var parts = RowShapes.Of(Type, new CodecSet(forKeys: Role == Key) { FollowsEquals = FollowsEquals }).Parts
            .Select(part => IsJson && part.Member?.GetCustomAttribute<JsonPropertyNameAttribute>() is { } json
                ? part with { Name = json.Name }
                : part)
            .ToList();
        parts[0] = parts[0] with { Elements = Elements };

        // A key's state follows a byte that says whether there is one. A struct uses that byte as a class uses its own.
        return new(Name, Role == State && !parts[0].MayBeNull ? [parts[0] with { MayBeNull = true, Key = 1 }, .. parts.Skip(1)] : parts);
    }
}
