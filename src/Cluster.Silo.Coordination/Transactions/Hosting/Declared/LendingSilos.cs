using Microsoft.Extensions.Options;
using Orleans.Metadata;

namespace Cluster.Silo.Transactions.Hosting;

/// <summary>
/// Compatibility(0.1.0): Decides whether states may be borrowed. A version 0.1.0 silo cannot activate a grain whose state is lent.
/// </summary>
internal sealed class LendingSilos(
    IClusterMembershipService membership,
    IClusterManifestProvider manifests,
    GrainInterfaceTypeResolver interfaces,
    IOptions<ClusterTransactionsOptions> options)
{
    private readonly GrainInterfaceType _borrower = interfaces.GetGrainInterfaceType(typeof(IStateBorrower));

    /// <summary>A silo that is joining has no manifest yet, and counts as an old one.</summary>
    public bool MayBorrow => options.Value.BorrowStates && membership.CurrentSnapshot.Members.Values
        .Where(member => member.Status is SiloStatus.Joining or SiloStatus.Active)
        .All(member =>
            manifests.Current.Silos.TryGetValue(member.SiloAddress, out var manifest) && manifest.Interfaces.ContainsKey(_borrower));
}
