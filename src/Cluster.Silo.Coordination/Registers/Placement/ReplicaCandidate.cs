namespace Cluster.Silo.Registers.Placement;

/// <summary>A silo that can hold replicas.</summary>
/// <param name="Name">Its stable name; its address changes at each start and plays no part.</param>
/// <param name="Zone">
/// Its failure domain, such as a machine, rack or data center. If null, the silo counts as its own zone.
/// </param>
internal sealed record ReplicaCandidate(string Name, string? Zone = null);
