using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Cluster.Sagas;

/// <summary>Converts a saga's state to and from JSON (camel case, enums by name).</summary>
internal static class SagaJson
{
    public static JsonSerializerOptions Options { get; } = Create();

    public static TState Read<TState>(string json)
        where TState : class => JsonSerializer.Deserialize<TState>(json, Options) ?? throw new JsonException("The state is null.");

    public static string Write<TState>(TState state) => JsonSerializer.Serialize(state, Options);

    private static JsonSerializerOptions Create()
    {
        var options = new JsonSerializerOptions(JsonSerializerDefaults.Web)
        {
            Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
            UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
            Converters = { new JsonStringEnumConverter() },
        };
        options.MakeReadOnly(populateMissingResolver: true);
        return options;
    }
}
