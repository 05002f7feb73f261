using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Schema;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Cluster.Sagas;

/// <summary>Generates a template and a schema that help users write a saga's initial state as JSON.</summary>
internal static class SagaStateForm
{
    /// <summary>Like the options for reading states, but without quoted numbers, which would only lengthen the schema.</summary>
    private static readonly JsonSerializerOptions SchemaOptions = new(SagaJson.Options) { NumberHandling = JsonNumberHandling.Strict };

    /// <summary>
    /// Returns an example that lists every settable member with its default value, and the JSON schema. Both are null if the type cannot be
    /// read from JSON.
    /// </summary>
    public static (string? Example, string? Schema) Of(Type state)
    {
        try
        {
            var example = Example(state, null, []);
            var schema = SchemaOptions.GetJsonSchemaAsNode(state, new JsonSchemaExporterOptions { TreatNullObliviousAsNonNullable = true });
            return (example?.ToJsonString(SagaJson.Options), schema.ToJsonString(SagaJson.Options));
        }
        catch (Exception)
        {
            // The serializer cannot read the type, or a user's property threw. This must not keep the silo from starting. Starting such a
            // saga from JSON reports the error.
            return (null, null);
        }
    }

    /// <param name="type">The declared type.</param>
    /// <param name="value">The default value, or null.</param>
    /// <param name="within">The enclosing types, which stop the recursion for a type that contains itself.</param>
    private static JsonNode? Example(Type type, object? value, IReadOnlyList<Type> within)
    {
        var info = SagaJson.Options.GetTypeInfo(type);
        if (info.Kind != JsonTypeInfoKind.Object)
            return value is not null ? Plain(type, value) : Empty(info);
        if (within.Contains(type))
            return null;

        var example = new JsonObject();
        if (info.PolymorphismOptions is { DerivedTypes: { Count: > 0 } derived } polymorphism)
        {
            var one = derived.FirstOrDefault(one => one.DerivedType == value?.GetType(), derived[0]);
            if (one.TypeDiscriminator is { } name)
                example.Add(polymorphism.TypeDiscriminatorPropertyName, JsonValue.Create(name.ToString()));
            info = SagaJson.Options.GetTypeInfo(one.DerivedType);
        }

        value ??= Unset(info);
        foreach (var member in info.Properties.Where(
            member => !member.IsExtensionData && (member.Set is not null || member.AssociatedParameter is not null)))
        {
            var unset = value is null ? null : member.Get?.Invoke(value);
            example[member.Name] = unset is null && member.IsSetNullable
                ? null
                : Example(member.PropertyType, unset, [.. within, type, info.Type]);
        }

        return example;
    }

    /// <summary>Creates an instance with only its required members set.</summary>
    private static object? Unset(JsonTypeInfo info)
    {
        try
        {
            if (info.CreateObject is { } create)
                return create();
            var required = new JsonObject(info.Properties.Where(member => member.IsRequired)
                .Select(member => KeyValuePair.Create(member.Name, Example(member.PropertyType, null, [info.Type]))));
            return required.Deserialize(info);
        }
        catch (Exception)
        {
            return null; // A constructor may throw anything for empty values. The example then uses only the types.
        }
    }

    private static JsonNode? Plain(Type type, object value) => value is Enum && !Enum.IsDefined(value.GetType(), value)
        ? JsonValue.Create(Enum.GetNames(value.GetType()).FirstOrDefault())
        : JsonSerializer.SerializeToNode(value, type, SagaJson.Options);

    private static JsonNode? Empty(JsonTypeInfo info) => info.Kind switch
    {
        JsonTypeInfoKind.Enumerable => new JsonArray(),
        JsonTypeInfoKind.Dictionary => new JsonObject(),
        _ when info.Type.IsValueType && Nullable.GetUnderlyingType(info.Type) is null =>
            Plain(info.Type, Activator.CreateInstance(info.Type)!),
        _ when info.Type == typeof(string) || info.Type == typeof(byte[]) => "",
        _ => null,
    };
}
