using System.Text.Json;
using System.Text.Json.Serialization;

namespace Cluster.LocalHosting.Control;

/// <summary>What every command reads first. Reflection would cost it a tenth of a second.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(ControlInfo))]
[JsonSerializable(typeof(IReadOnlyList<ResourceStatus>))]
[JsonSerializable(typeof(JsonElement))]
[JsonSerializable(typeof(LogLine))]
internal sealed partial class ControlJson : JsonSerializerContext;
