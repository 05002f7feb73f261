using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Cluster.Streams.Pipelines;

/// <summary>
/// How events and rows are written as JSON. Silos make options for each pipeline, since options keep the user's types from being unloaded.
/// </summary>
internal static class EventJson
{
    /// <summary>The options of clients.</summary>
    public static JsonSerializerOptions Shared { get; } = Create();

    public static JsonSerializerOptions Create() => new()
    {
        Converters = { new JsonStringEnumConverter() },
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        IncludeFields = true,
        NumberHandling = JsonNumberHandling.AllowReadingFromString | JsonNumberHandling.AllowNamedFloatingPointLiterals,
        PropertyNameCaseInsensitive = true,
        TypeInfoResolver = new DefaultJsonTypeInfoResolver(),
    };
}
