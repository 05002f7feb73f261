namespace Cluster.Dashboard.Live;

internal static class SiloInfoExtensions
{
    public static bool IsActive(this SiloInfo silo) => silo.State == "Active";

    /// <summary>True for an incarnation that will never come back; the silo itself may, under the same name.</summary>
    public static bool IsGone(this SiloInfo silo) => silo.State == "Dead";

    /// <summary>The first report each of a lost quorum, a storage outage and a failing backup. Other silos report the same.</summary>
    public static IEnumerable<string> Problems(this IReadOnlyList<SiloInfo> silos) =>
    [
        .. FirstReport(silos, silo => silo.QuorumProblem),
        .. FirstReport(silos, silo => silo.StorageProblem),
        .. FirstReport(silos, silo => silo.Backup?.FindProblem(TimeProvider.System.GetUtcNow())),
    ];

    private static IEnumerable<string> FirstReport(IEnumerable<SiloInfo> silos, Func<SiloInfo, string?> problemOf) =>
        silos.Where(silo => problemOf(silo) is not null).Take(1).Select(silo => $"{silo.Name} reports: {problemOf(silo)}");
}
