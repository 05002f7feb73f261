using Newtonsoft.Json;
using Newtonsoft.Json.Linq;

namespace Cluster.Silo.Storage;

/// <summary>A grain state that holds JSON: a lock shard, a latch, the map of registers, a job.</summary>
/// <remarks>
/// Version 0.1.0 stored it under four class names. Orleans' binary format does not name the class. Its JSON format does, and
/// refuses another name, so the converter neither reads nor writes one.
/// </remarks>
[GenerateSerializer, Alias("Cluster.Data.StoredDocument"), JsonConverter(typeof(WithoutTypeName))]
internal sealed class StoredDocument
{
    [Id(0)]
    public string? Json { get; set; }

    private sealed class WithoutTypeName : JsonConverter<StoredDocument>
    {
        public override StoredDocument? ReadJson(
            JsonReader reader, Type objectType, StoredDocument? existingValue, bool hasExistingValue, JsonSerializer serializer) =>
                reader.TokenType == JsonToken.Null
                    ? null
                    : new StoredDocument
                    {
                        Json = (string?)JObject.Load(reader).GetValue(nameof(Json), StringComparison.OrdinalIgnoreCase),
                    };

        public override void WriteJson(JsonWriter writer, StoredDocument? value, JsonSerializer serializer) =>
            new JObject { [nameof(Json)] = value?.Json }.WriteTo(writer);
    }
}
