using System.Text.Json;

namespace Cluster.Dashboard.Components;

/// <summary>Describes the fields of a JSON schema that .NET generated.</summary>
internal static class SchemaFields
{
    /// <summary>Returns each field's path, such as <c>lines[].count</c>, and a description of its type.</summary>
    public static IReadOnlyList<(string Name, string Type)> Of(string schema)
    {
        using var document = JsonDocument.Parse(schema);
        return [.. Fields(document.RootElement, "")];
    }

    private static IEnumerable<(string Name, string Type)> Fields(JsonElement schema, string place)
    {
        if (schema.ValueKind != JsonValueKind.Object)
            yield break;

        foreach (var variant in Items(schema, "anyOf"))
        {
            foreach (var field in Fields(variant, place))
                yield return field;
        }

        foreach (var property in schema.TryGetProperty("properties", out var properties) ? properties.EnumerateObject() : default)
        {
            var name = place.Length == 0 ? property.Name : $"{place}.{property.Name}";
            yield return (name, Words(property.Value));
            foreach (var field in Fields(property.Value, name))
                yield return field;
        }

        foreach (var (part, sign) in new[] { ("items", "[]"), ("additionalProperties", ".*") })
        {
            foreach (var field in schema.TryGetProperty(part, out var inner) ? Fields(inner, place + sign) : [])
                yield return field;
        }
    }

    private static string Words(JsonElement schema)
    {
        if (schema.ValueKind != JsonValueKind.Object)
            return "anything";

        if (schema.TryGetProperty("$ref", out _))
            return "as above";

        if (schema.TryGetProperty("const", out var only))
            return $"\"{only}\"";

        var values = Items(schema, "enum").Where(value => value.ValueKind != JsonValueKind.Null).Select(value => value.ToString()).ToList();
        var types = schema.TryGetProperty("type", out var type)
            ? type.ValueKind == JsonValueKind.Array ? type.EnumerateArray().Select(one => one.GetString()).ToList() : [type.GetString()]
            : [];
        var word = values.Count > 0 ? $"one of {string.Join(", ", values)}" : types.Find(one => one != "null") switch
        {
            "string" when schema.TryGetProperty("format", out var format) => $"string ({format.ToString().Replace('-', ' ')})",
            "string" => "string",
            "integer" => "integer",
            "number" => "number",
            "boolean" => "boolean",
            "array" => schema.TryGetProperty("items", out var items) ? $"list of {Words(items)}" : "list",
            "object" when schema.TryGetProperty("additionalProperties", out var value) && value.ValueKind == JsonValueKind.Object =>
                $"dictionary of {Words(value)}",
            "object" => "object",
            _ => "anything",
        };
        return types.Contains("null") || Items(schema, "enum").Any(value => value.ValueKind == JsonValueKind.Null)
            ? $"{word}, or null"
            : word;
    }

    private static IEnumerable<JsonElement> Items(JsonElement schema, string name) =>
        schema.TryGetProperty(name, out var items) ? items.EnumerateArray() : [];
}
