namespace Cluster.Cli.Json;

/// <summary>A register that was written under a lease.</summary>
/// <param name="Lease">The lease's id.</param>
/// <param name="Seconds">How long the register outlasts the last renewal.</param>
internal sealed record RegisterLeaseDocument(string Name, string Lease, double Seconds);
