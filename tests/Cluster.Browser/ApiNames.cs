using System.Text.Json;

namespace Cluster.Browser;

/// <summary>The names in the HTTP API: operations, parameters, and request and response fields.</summary>
internal static class ApiNames
{
    /// <summary>All names in an OpenAPI document.</summary>
    public static IEnumerable<string> Of(JsonElement document) =>
        from path in document.GetProperty("paths").EnumerateObject()
        from call in path.Value.EnumerateObject()
        from name in OfCall(document, call.Value)
        select ReleasedNames.Line(Place(call.Name, path.Name), name);

    /// <summary>Returns the released fields that are missing from a response.</summary>
    public static IEnumerable<string> Missing(ReleasedNames released, string call, JsonElement answer)
    {
        var lines = released.Of(call).Where(name => name.StartsWith("200 ", StringComparison.Ordinal)).Select(name => name[4..]).ToList();
        return JsonNames.Missing(answer, lines);
    }

    private static string Place(string method, string path) => $"{method.ToUpperInvariant()} {path}";

    private static IEnumerable<string> OfCall(JsonElement document, JsonElement call)
    {
        yield return "call";
        IEnumerable<JsonElement> parameters = call.TryGetProperty("parameters", out var all) ? all.EnumerateArray() : [];
        foreach (var parameter in parameters)
        {
            // Path parameters are already part of the operation's name.
            if (parameter.GetProperty("in").GetString() is var where && where != "path")
            {
                var isRequired = parameter.TryGetProperty("required", out var required) && required.GetBoolean();
                yield return $"{where} {parameter.GetProperty("name").GetString()}{(isRequired ? "!" : "")}";
            }
        }

        foreach (var schema in call.TryGetProperty("requestBody", out var body) ? Schemas(body) : [])
        {
            foreach (var name in JsonNames.Of(document, schema, input: true))
                yield return $"body {name}";
        }

        // Skip error responses: they all use problem details.
        foreach (var answer in call.GetProperty("responses").EnumerateObject().Where(answer => answer.Name[0] == '2'))
        {
            yield return answer.Name;
            foreach (var name in Schemas(answer.Value).SelectMany(schema => JsonNames.Of(document, schema, input: false)))
                yield return $"{answer.Name} {name}";
        }
    }

    private static IEnumerable<JsonElement> Schemas(JsonElement message) => message.TryGetProperty("content", out var content)
        ? content.EnumerateObject().Where(type => type.Value.TryGetProperty("schema", out _))
            .Select(type => type.Value.GetProperty("schema"))
        : [];
}
