using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Schema;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Cluster.Sagas;

/// <summary>What people need to write a saga's first state as JSON.</summary>
internal static class SagaStateForm
{
    /// <summary>As states are read, but for numbers, which may also be texts: that would only make the schema longer.</summary>
    private static readonly JsonSerializerOptions SchemaOptions = new(SagaJson.Options) { NumberHandling = JsonNumberHandling.Strict };

    /// <summary>
    /// An example with all members that can be given, with the values that they have when they are left out; and the JSON schema. Null
    /// where the type cannot be read from JSON.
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
            // The serializer cannot read the type, or a property of the user's own threw: no reason for a silo not to start. Starting such
            // a saga from JSON tells why.
            return (null, null);
        }
    }

    /// <param name="type">The declared type.</param>
    /// <param name="value">The value that is there when nothing is given, or null.</param>
    /// <param name="within">The types that this value is a part of, so that one which contains itself comes to an end.</param>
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

    /// <summary>A value of which nothing was given but what must be.</summary>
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
            return null; // A constructor may refuse empty values, with whatever it throws; then the types alone tell.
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
