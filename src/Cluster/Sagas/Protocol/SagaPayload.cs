using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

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
                $"A saga's signals may have at most {MaxBytes:N0} bytes together; this payload has {bytes:N0}. Send a reference instead.",
                nameof(payload));
    }

    /// <exception cref="JsonException">The payload has another shape.</exception>
    public static TPayload Read<TPayload>(string payload) =>
        payload == None ? throw new JsonException("The payload is missing.") : JsonSerializer.Deserialize<TPayload>(payload, Options)!;

    /// <exception cref="JsonException">The payload has another shape, or was sent as a derived type that it would lose.</exception>
    public static TPayload Read<TPayload>(SagaSignal signal)
    {
        var payload = Read<TPayload>(signal.Payload);
        return payload?.GetType() is { } type && signal.BaseTypes?.Split(' ').Contains(type.ToString()) == true
            ? throw new JsonException($"It was sent as a type derived from {type.Name}, and would lose that type. {Remedy(type)}")
            : payload;
    }

    /// <summary>The names of a payload's base classes, separated by spaces; null if there are none.</summary>
    public static string? BaseTypesOf(object? payload)
    {
        if (payload is null or ValueType || Options.GetTypeInfo(payload.GetType()).Kind != JsonTypeInfoKind.Object)
            return null;

        List<Type> types = [];
        for (var type = payload.GetType().BaseType; type?.BaseType is not null; type = type.BaseType)
            types.Add(type);

        return types.Count == 0 ? null : string.Join(' ', types);
    }

    public static bool AreEqual(string one, string other) => JsonElement.DeepEquals(JsonElement.Parse(one), JsonElement.Parse(other));

    private static JsonSerializerOptions CreateOptions()
    {
        var options = new JsonSerializerOptions(SagaJson.Options)
        {
            IncludeFields = true,
            TypeInfoResolver = new DefaultJsonTypeInfoResolver { Modifiers = { RefuseDerivedValues } },
            RespectNullableAnnotations = true,
            RespectRequiredConstructorParameters = true,
        };
        options.Converters.Insert(0, new JsonStringEnumConverter(allowIntegerValues: false));
        return options;
    }

    /// <summary>System.Text.Json writes a member as its declared type, and silently omits what a derived value adds.</summary>
    private static void RefuseDerivedValues(JsonTypeInfo info)
    {
        if (info is { Kind: JsonTypeInfoKind.Object, Type: { IsSealed: false, IsAbstract: false } })
        {
            info.OnSerializing += value =>
            {
                if (value.GetType() != info.Type)
                    throw new JsonException($"A {value.GetType().Name} would become its base type {info.Type.Name}. {Remedy(info.Type)}");
            };
        }
    }

    private static string Remedy(Type type) => $"Add [JsonDerivedType] with a type discriminator to {type.Name}.";
}
