using Cluster.Registers;

namespace Cluster.Shared;

/// <summary>A register that was written or renewed under a lease.</summary>
/// <param name="Name">The register.</param>
/// <param name="Lease">The id with which to renew or end the lease.</param>
/// <param name="Seconds">How long the register lasts from the start of this request. Renew it after a third of that.</param>
internal sealed record RegisterLeased(string Name, string Lease, double Seconds)
{
    public static RegisterLeased From(string name, ManualLease lease) => new(name, lease.Id, lease.Duration.TotalSeconds);
}
