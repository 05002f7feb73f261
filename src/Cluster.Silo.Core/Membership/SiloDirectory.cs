using Cluster.Membership;
using Orleans.Concurrency;
using Orleans.Runtime;

namespace Cluster.Silo.Membership;

[StatelessWorker(1), Reentrant]
[GrainType("silodirectory")]
internal sealed class SiloDirectory(IClusterMembershipService membership, SiloCalls<ISiloFigures> figures, TimeProvider time)
    : Grain, ISiloDirectory
{
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(1);

    public async Task<IReadOnlyList<SiloInfo>> ListAsync(bool includeDead, CancellationToken cancellationToken)
    {
        var members = membership.CurrentSnapshot.Members.Values
            .Where(member => includeDead || member.Status != SiloStatus.Dead)
            .OrderBy(member => member.Name, StringComparer.Ordinal)
            .ThenBy(member => member.SiloAddress.Generation);
        return await Task.WhenAll(members.Select(member => DescribeAsync(member, cancellationToken)));
    }

    public async Task<int> LeaveAsync(string silo, CancellationToken cancellationToken)
    {
        var active = figures.ActiveMembers;
        var leaving = active.Where(member => member.Name == silo).MaxBy(member => member.SiloAddress.Generation)
            ?? throw new ArgumentException(
                $"No silo named '{silo}' is running. These are: "
                    + $"{string.Join(", ", active.Select(member => member.Name).Order(StringComparer.Ordinal))}.");
        try
        {
            return await figures.At(leaving.SiloAddress).LeaveAsync();
        }
        catch (Exception failure) when (failure is TimeoutException or OrleansException)
        {
            throw new OutcomeUnknownException($"{silo} does not answer, and may still hold replicas. Keep its disk, and try again.");
        }
    }

    private async Task<SiloInfo> DescribeAsync(ClusterMember member, CancellationToken cancellationToken)
    {
        // A silo that does not answer is listed without statistics. It may be failing, and must not delay the list of the others.
        var measured = member.Status == SiloStatus.Active
            ? await figures.At(member.SiloAddress).MeasureAsync().OrNullAfterAsync(ResponseTimeout, time, null, cancellationToken)
            : null;
        return new SiloInfo(
            member.Name,
            member.SiloAddress.ToString(),
            member.Status.ToString(),
            SiloGeneration.StartedAt(member.SiloAddress),
            measured?.Activations,
            measured?.CpuPercent,
            measured?.MemoryBytes)
        {
            QuorumProblem = measured?.QuorumProblem,
            StorageProblem = measured?.StorageProblem,
            Backup = measured?.Backup,
        };
    }
}
