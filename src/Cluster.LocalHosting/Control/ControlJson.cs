using System.Text.Json;
using System.Text.Json.Serialization;

namespace Cluster.LocalHosting.Control;

/// <summary>Generated metadata for the types that every CLI command reads first. Reflection would add 0.1 s.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(ControlInfo))]
[JsonSerializable(typeof(IReadOnlyList<ResourceStatus>))]
[JsonSerializable(typeof(JsonElement))]
[JsonSerializable(typeof(LogLine))]
internal sealed partial class ControlJson : JsonSerializerContext;
