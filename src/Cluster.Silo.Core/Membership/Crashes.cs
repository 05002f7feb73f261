using System.Runtime.CompilerServices;

namespace Cluster.Silo;

/// <summary>Tells a silo that has crashed from one that has left.</summary>
internal static class Crashes
{
    /// <summary>Whether other silos have declared a silo dead. False if it is alive, has stopped gracefully, or is unknown.</summary>
    /// <param name="membership">The membership.</param>
    /// <param name="silo">An address that <see cref="SiloAddress.ToParsableString"/> returned.</param>
    public static bool HasCrashed(this IClusterMembershipService membership, string silo) =>
        membership.CurrentSnapshot.Members.TryGetValue(SiloAddress.FromParsableString(silo), out var member) && WasDeclaredDead(member);

    /// <summary>Orleans keeps this internal. The only other source is a read of the membership store.</summary>
    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_WasDeclaredDead")]
    private static extern bool WasDeclaredDead(ClusterMember member);
}
