using Cluster.Backup;
using Orleans.Runtime.Services;

namespace Cluster.Silo.Backup;

/// <summary>A silo that has answered.</summary>
internal sealed record BackupSilo(IBackupHost Host, BackupHostStatus Status);

/// <summary>Finds the backup hosts of all silos.</summary>
internal sealed class BackupHosts(IServiceProvider services, IClusterMembershipService membership)
    : GrainServiceClient<IBackupHost>(services)
{
    /// <summary>The silos that are not known to be dead.</summary>
    public IReadOnlyList<ClusterMember> Members =>
        [.. membership.CurrentSnapshot.Members.Values.Where(member => member.Status != SiloStatus.Dead)];

    /// <summary>Refreshes the membership view.</summary>
    public async Task RefreshAsync() => await membership.Refresh();

    /// <summary>Asks all members. Returns those that answer, and the names of the others.</summary>
    public async Task<(IReadOnlyList<BackupSilo> Silos, IReadOnlyList<string> Silent)> AskAsync()
    {
        var members = Members.OrderBy(member => member.Name, StringComparer.Ordinal).ToList();
        var answers = await Task.WhenAll(members.Select(TryAskAsync));
        return ([.. answers.OfType<BackupSilo>()], [.. members.Where((_, index) => answers[index] is null).Select(member => member.Name)]);
    }

    /// <summary>Queries all members and requires all to respond, because a silo that missed a restore would keep its old state.</summary>
    /// <exception cref="ClusterException">A silo does not answer.</exception>
    public async Task<IReadOnlyList<BackupSilo>> AskAllAsync()
    {
        var (silos, silent) = await AskAsync();
        return silent.Count == 0 ? silos : throw new ClusterException(
            $"These silos are starting, stopping or unreachable: {Join(silent)}. Nothing was changed. Try again when they run or are "
            + "declared dead. If a machine is permanently lost, start a silo with its name and an empty folder.");
    }

    public static string Join(IEnumerable<string> names) => string.Join(", ", names);

    /// <summary>Whether the exception is a failure to communicate with another silo.</summary>
    public static bool IsLost(Exception failure) => failure is TimeoutException or OrleansException;

    private async Task<BackupSilo?> TryAskAsync(ClusterMember member)
    {
        if (member.Status != SiloStatus.Active)
            return null;
        try
        {
            var host = GetGrainService(member.SiloAddress);
            return new BackupSilo(host, await host.DescribeAsync());
        }
        catch (Exception failure) when (IsLost(failure))
        {
            return null;
        }
    }
}
