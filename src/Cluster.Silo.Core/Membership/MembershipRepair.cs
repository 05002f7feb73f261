using Microsoft.Extensions.Logging;
using Orleans.Runtime;

namespace Cluster.Silo.Membership;

/// <summary>
/// Writes back the changes of membership that the store has lost, as a Redis replica may lack the last writes when it becomes the primary.
/// Orleans ignores a table that is no newer than the one it knows, so it would not notice the eviction that follows.
/// </summary>
internal sealed partial class MembershipRepair(
    IMembershipTable table, IClusterMembershipService membership, ILocalSiloDetails local, ILogger<MembershipRepair> logger)
{
    /// <summary>Returns a table that is at least as new as this silo's view, unless it lacks this silo (decision 23).</summary>
    public async Task<MembershipTableData> ReadAsync()
    {
        // Every change is stored before a silo learns of it, so a read that starts later must show it.
        var known = membership.CurrentSnapshot;
        var found = await table.ReadAllAsync(CancellationToken.None);
        if (found.Version.Version > known.Version.Value || FindRepair(found, known) is null)
            return found;

        LogLostWrites(logger, known.Version.Value, found.Version.Version);
        while (FindRepair(found, known) is var (row, eTag))
        {
            row.Status = LatestStatus(row, known);
            await table.UpdateRowAsync(row, eTag, found.Version.Next(), CancellationToken.None);
            found = await table.ReadAllAsync(CancellationToken.None);
        }

        return found;
    }

    /// <summary>A silo's status only rises.</summary>
    private static SiloStatus LatestStatus(MembershipEntry row, ClusterMembershipSnapshot known) =>
        known.Members.TryGetValue(row.SiloAddress, out var member) && member.Status > row.Status ? member.Status : row.Status;

    /// <summary>Returns a row with an outdated status, or else this silo's own row if only the version must rise.</summary>
    private Tuple<MembershipEntry, string>? FindRepair(MembershipTableData found, ClusterMembershipSnapshot known)
    {
        if (found.Members.FirstOrDefault(row => row.Item1.SiloAddress.Equals(local.SiloAddress)) is not { } own)
            return null;

        return found.Members.FirstOrDefault(row => row.Item1.Status != LatestStatus(row.Item1, known))
            ?? (found.Version.Version < known.Version.Value ? own : null);
    }

    [LoggerMessage(1, LogLevel.Warning, "The membership store has lost changes up to version {Known}, and is at version {Found}. "
        + "This silo writes them again")]
    private static partial void LogLostWrites(ILogger logger, long known, int found);
}
