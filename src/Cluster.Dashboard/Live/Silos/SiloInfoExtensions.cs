namespace Cluster.Dashboard.Live;

internal static class SiloInfoExtensions
{
    public static bool IsActive(this SiloInfo silo) => silo.State == "Active";

    /// <summary>True for an incarnation that will never come back; the silo itself may, under the same name.</summary>
    public static bool IsGone(this SiloInfo silo) => silo.State == "Dead";

    /// <summary>The report of the first silo that has no quorum, or null. The others usually report the same.</summary>
    public static string? QuorumProblem(this IEnumerable<SiloInfo> silos) =>
        silos.FirstOrDefault(silo => silo.QuorumProblem is not null) is { } first ? $"{first.Name} reports: {first.QuorumProblem}" : null;
}
