using System.Text.Json.Serialization;

namespace Cluster.Dashboard.Api;

/// <summary>A request to scale a group.</summary>
/// <param name="Count">The desired number of replicas.</param>
internal sealed record ReplicaCount([property: JsonRequired] int Count);
