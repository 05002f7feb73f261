using System.Text.Json;
using System.Text.RegularExpressions;

namespace Cluster.TestKit;

/// <summary>
/// Lists a JSON schema's fields and types as lines such as <c>.holders[].token string</c>, and checks documents against such lines.
/// </summary>
internal static partial class JsonNames
{
    /// <summary>The fields that a schema describes. References are JSON pointers into <paramref name="document"/>.</summary>
    /// <param name="input">Whether the schema is an input. If so, <c>!</c> marks required fields, and enum values are listed too.</param>
    public static IEnumerable<string> Of(JsonElement document, JsonElement schema, bool input) => Walk(document, schema, "", input, "", []);

    /// <summary>The lines that a document contradicts. An empty list contradicts nothing.</summary>
    public static IEnumerable<string> Missing(JsonElement document, IEnumerable<string> lines) => lines.Where(line =>
    {
        var space = line.LastIndexOf(' ');
        var (path, type) = (line[..space], line[(space + 1)..]);
        return Select(document, [.. Step().Matches(path).Select(step => step.Value)]).Any(value => !Fits(value, type));
    });

    private static IEnumerable<string> Walk(
        JsonElement document, JsonElement schema, string path, bool input, string mark, IReadOnlyList<string> references)
    {
        var nullable = false;
        while (true)
        {
            if (Alternatives(schema) is { } alternatives)
            {
                nullable |= alternatives.Any(IsNull);
                schema = alternatives.Single(one => !IsNull(one));
            }
            else if (schema.ValueKind == JsonValueKind.Object && schema.TryGetProperty("$ref", out var reference))
            {
                if (references.Contains(reference.GetString()!))
                    yield break;

                references = [.. references, reference.GetString()!];
                schema = Resolve(document, reference.GetString()!);
            }
            else
            {
                break;
            }
        }

        var types = Types(schema);
        nullable |= types.Contains("null") || Values(schema).Any(value => value.ValueKind == JsonValueKind.Null);
        var type = TypeOf(schema, types);
        if (path.Length > 0 && !(path.EndsWith(']') && type is "object" or "array"))
            yield return $"{path} {type}{(input ? mark : nullable ? "?" : "")}";

        foreach (var value in input ? Values(schema).Where(value => value.ValueKind == JsonValueKind.String) : [])
            yield return $"{path} = {value.GetString()}";

        foreach (var line in Children(schema, type)
            .SelectMany(child => Walk(document, child.Schema, path + child.Name, input, child.IsRequired ? "!" : "", references)))
        {
            yield return line;
        }
    }

    private static IEnumerable<(string Name, JsonElement Schema, bool IsRequired)> Children(JsonElement schema, string type)
    {
        if (type == "array" && schema.TryGetProperty("items", out var items))
            yield return ("[]", items, false);

        if (type != "object")
            yield break;

        if (schema.TryGetProperty("additionalProperties", out var others) && others.ValueKind == JsonValueKind.Object)
            yield return (".*", others, false);

        if (schema.TryGetProperty("properties", out var properties))
        {
            var required = schema.TryGetProperty("required", out var names)
                ? names.EnumerateArray().Select(name => name.GetString()).ToList()
                : [];
            foreach (var property in properties.EnumerateObject())
                yield return ($".{property.Name}", property.Value, required.Contains(property.Name));
        }
    }

    private static IReadOnlyList<JsonElement>? Alternatives(JsonElement schema) =>
        schema.ValueKind == JsonValueKind.Object && (schema.TryGetProperty("oneOf", out var any) || schema.TryGetProperty("anyOf", out any))
            ? [.. any.EnumerateArray()]
            : null;

    /// <summary>The values of an enumeration.</summary>
    private static IEnumerable<JsonElement> Values(JsonElement schema) =>
        schema.ValueKind == JsonValueKind.Object && schema.TryGetProperty("enum", out var values) ? values.EnumerateArray() : [];

    private static bool IsNull(JsonElement schema) => Types(schema) is ["null"];

    private static IReadOnlyList<string> Types(JsonElement schema) =>
        schema.ValueKind == JsonValueKind.Object && schema.TryGetProperty("type", out var type)
            ? type.ValueKind == JsonValueKind.Array ? [.. type.EnumerateArray().Select(one => one.GetString()!)] : [type.GetString()!]
            : [];

    /// <summary>A field that accepts both numbers and strings counts as a number.</summary>
    private static string TypeOf(JsonElement schema, IReadOnlyList<string> types) =>
        types.Any(type => type is "integer" or "number") ? "number"
        : types.FirstOrDefault(type => type != "null") is { } type ? type
        : Values(schema).Any() ? "string"
        : "any";

    private static JsonElement Resolve(JsonElement document, string reference)
    {
        foreach (var part in reference.TrimStart('#').Split('/', StringSplitOptions.RemoveEmptyEntries)
            .Select(part => Uri.UnescapeDataString(part).Replace("~1", "/").Replace("~0", "~")))
        {
            document = document.ValueKind == JsonValueKind.Array ? document[int.Parse(part)] : document.GetProperty(part);
        }

        return document;
    }

    /// <summary>The values at a path. A null parent yields none, and a missing field yields an undefined element.</summary>
    private static IEnumerable<JsonElement> Select(JsonElement value, ReadOnlySpan<string> path)
    {
        if (path.Length == 0)
            return [value];

        IEnumerable<JsonElement> next = (path[0], value.ValueKind) switch
        {
            (_, JsonValueKind.Null or JsonValueKind.Undefined) => [],
            ("[]", JsonValueKind.Array) => value.EnumerateArray(),
            (".*", JsonValueKind.Object) => value.EnumerateObject().Select(one => one.Value),
            (_, JsonValueKind.Object) => [value.TryGetProperty(path[0][1..], out var field) ? field : default],
            _ => [default],
        };
        var found = new List<JsonElement>();
        foreach (var one in next)
            found.AddRange(Select(one, path[1..]));

        return found;
    }

    private static bool Fits(JsonElement value, string type) => value.ValueKind switch
    {
        JsonValueKind.Null or JsonValueKind.Undefined => type[^1] == '?' || type == "any",
        JsonValueKind.True or JsonValueKind.False => type.TrimEnd('?') is "boolean" or "any",
        _ => type.TrimEnd('?') is var plain
            && (plain == "any" || plain.Equals(value.ValueKind.ToString(), StringComparison.OrdinalIgnoreCase)),
    };

    [GeneratedRegex(@"\[\]|\.[^.\[]+")]
    private static partial Regex Step();
}
