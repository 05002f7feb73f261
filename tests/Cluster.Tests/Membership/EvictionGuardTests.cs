using Cluster.Silo.Membership;
using Cluster.Tests.Hosting;
using Cluster.Tests.Security;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Runtime;

namespace Cluster.Tests.Membership;

public sealed class EvictionGuardTests
{
    [LongestFact]
    public async Task Silo_ThatAnswers_GetsNoVote_ButIsEvictedWhenAProgramOrdersIt()
    {
        await using var cluster = new EmbeddedCluster();
        var log = new CollectedLog();
        var voter = (await cluster.StartSiloAsync("silo-1", silo => silo.Services.AddSingleton<ILoggerProvider>(log))).Services;
        var other = await cluster.StartSiloAsync("silo-2", silo => silo.Services.AddSingleton<IFatalErrorHandler, Ignored>());
        var address = other.Services.GetRequiredService<ILocalSiloDetails>().SiloAddress;
        var (membership, peers) = (voter.GetRequiredService<IClusterMembershipService>(), voter.GetRequiredService<PeerWatch>());
        await Eventually.TrueAsync(() => peers.View.Peers is [{ IsActive: true, Ping: PingResult.Answers }], "silo-2 answers");
        var vote = new MembershipEntry { SiloAddress = address, Status = SiloStatus.Active };

        Assert.DoesNotContain(log.Lines, line => line.Contains("manager that Cluster does not know", StringComparison.Ordinal));
        Assert.False(voter.GetRequiredService<EvictionGuard>().Allows(vote));
        Assert.False(voter.GetRequiredService<EvictionGuard>().Allows(EvictedByOneVote(address, voter)));
        await membership.TryKill(address);
        await Eventually.TrueAsync(() => membership.CurrentSnapshot.GetSiloStatus(address) == SiloStatus.Dead, "silo-2 is evicted");
    }

    /// <summary>Builds the row that Orleans writes after an indirect probe when <c>Cluster:Silo:Votes</c> is 1.</summary>
    private static MembershipEntry EvictedByOneVote(SiloAddress silo, IServiceProvider voter)
    {
        var (local, now) = (voter.GetRequiredService<ILocalSiloDetails>().SiloAddress, TimeProvider.System.GetUtcNow().UtcDateTime);
        var row = new MembershipEntry { SiloAddress = silo, Status = SiloStatus.Dead };
        row.AddOrUpdateSuspector(local, now, maxVotes: 1);
        row.AddOrUpdateSuspector(SiloAddress.New(local.Endpoint.Address, 1, 1), now, maxVotes: 1);
        row.AddSuspector(local, now);
        return row;
    }

    private sealed class Ignored : IFatalErrorHandler
    {
        public bool IsUnexpected(Exception exception) => true;

        public void OnFatalException(object? sender, string? context, Exception? exception)
        {
        }
    }
}
