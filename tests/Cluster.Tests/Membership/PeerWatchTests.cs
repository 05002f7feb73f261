using System.Net;
using Cluster.Silo.Membership;
using Cluster.Silo.Registers.Hosting;
using Cluster.Tests.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.Runtime;

namespace Cluster.Tests.Membership;

public sealed class PeerWatchTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>The peer is a row in the table with a closed port. Orleans is kept from evicting it.</summary>
    [LongestTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Peer_WhosePortRefuses_HasEnded_UnlessItsConnectionStaysOpen(bool staysOpen)
    {
        await using var cluster = new EmbeddedCluster();
        var services = (await cluster.StartSiloAsync(
            "silo-1",
            silo => silo.Services
                .PostConfigure<ClusterMembershipOptions>(membership => membership.NumMissedProbesLimit = 1000)
                .AddSingleton<ISiloPing>(provider => new Pings(new ReplicaPing(provider), staysOpen)))).Services;
        var (table, now) = (services.GetRequiredService<IMembershipTable>(), TimeProvider.System.GetUtcNow().UtcDateTime);
        var row = new MembershipEntry
        {
            SiloAddress = SiloAddress.New(IPAddress.Loopback, FreePorts.Take(1)[0], 1),
            SiloName = "silo-2",
            HostName = "localhost",
            Status = SiloStatus.Joining,
            StartTime = now,
            IAmAliveTime = now,
        };
        Assert.True(await table.InsertRowAsync(row, (await table.ReadAllAsync(Token)).Version.Next(), Token));
        await services.GetRequiredService<IClusterMembershipService>().Refresh(cancellationToken: Token);

        var pings = (Pings)services.GetRequiredService<ISiloPing>();
        await Eventually.TrueAsync(() => pings.Count >= 5, "the peer was pinged five times");

        var view = services.GetRequiredService<PeerWatch>().View;
        Assert.Equal(!staysOpen, view.HasEnded(Assert.Single(view.Peers)));
    }

    /// <summary>Simulates a rejecting firewall: pings on the open connection hang until it is aborted.</summary>
    private sealed class Pings(ISiloPing real, bool staysOpen) : ISiloPing
    {
        private int _count;

        public int Count => Volatile.Read(ref _count);

        public Task PingAsync(SiloAddress silo) =>
            Interlocked.Increment(ref _count) <= 2 && staysOpen ? new TaskCompletionSource().Task : real.PingAsync(silo);
    }
}
