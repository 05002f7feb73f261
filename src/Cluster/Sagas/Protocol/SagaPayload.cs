using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Cluster.Sagas;

/// <summary>Payloads of signals. They are sent and stored as JSON, so a sender needs none of the saga's types.</summary>
internal static class SagaPayload
{
    public const string None = "null";

    /// <summary>The limit for all signals of one saga together, with the names of their senders.</summary>
    public const int MaxBytes = 8 << 10;

    /// <summary>Stricter than for states: <c>{}</c> must not be read as an approval whose fields are all false.</summary>
    private static readonly JsonSerializerOptions Options = CreateOptions();

    /// <exception cref="ArgumentException">The payload cannot be written as JSON.</exception>
    public static string Write(object? payload)
    {
        if (payload is CancellationToken)
            throw new ArgumentException("A cancellation token is not a payload. Pass it as cancellationToken.", nameof(payload));
        try
        {
            return JsonSerializer.Serialize(payload, Options);
        }
        catch (Exception e) when (e is JsonException or NotSupportedException or InvalidOperationException)
        {
            throw new ArgumentException($"The payload cannot be written as JSON: {e.Message}", nameof(payload), e);
        }
    }

    /// <summary>The same JSON without white space.</summary>
    /// <exception cref="ArgumentException">The text is not JSON, or too long.</exception>
    public static string Compact(string payload)
    {
        string compact;
        try
        {
            using var document = JsonDocument.Parse(payload, new JsonDocumentOptions { AllowDuplicateProperties = false });
            compact = JsonSerializer.Serialize(document.RootElement, Options);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            throw new ArgumentException($"The payload is not JSON: {e.Message}", nameof(payload), e);
        }

        var bytes = Encoding.UTF8.GetByteCount(compact);
        return bytes <= MaxBytes
            ? compact
            : throw new ArgumentException(
                $"The signals of a saga have at most {MaxBytes:N0} bytes together; this payload has {bytes:N0}. Send a reference instead.",
                nameof(payload));
    }

    /// <exception cref="JsonException">The payload has another shape.</exception>
    public static TPayload Read<TPayload>(string payload) =>
        payload == None ? throw new JsonException("The payload is missing.") : JsonSerializer.Deserialize<TPayload>(payload, Options)!;

    public static bool AreEqual(string one, string other) => JsonElement.DeepEquals(JsonElement.Parse(one), JsonElement.Parse(other));

    private static JsonSerializerOptions CreateOptions()
    {
        var options = new JsonSerializerOptions(SagaJson.Options)
        {
            IncludeFields = true,
            RespectNullableAnnotations = true,
            RespectRequiredConstructorParameters = true,
        };
        options.Converters.Insert(0, new JsonStringEnumConverter(allowIntegerValues: false));
        return options;
    }
}
