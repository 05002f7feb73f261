using Cluster.Tests.Registers;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Placement;
using Orleans.Runtime.Placement;

namespace Cluster.Tests.Transactions;

public interface ILateTeller : IGrainWithStringKey
{
    /// <summary>Adds to an account, and commits once all silos know that this one is stopping.</summary>
    Task AddAsync(IAccountGrain account);
}

public sealed class StoppingCoordinatorTests(RegisterCluster cluster) : IClassFixture<RegisterCluster>
{
    private static readonly TaskCompletionSource HasWritten = new();
    private static readonly TaskCompletionSource MayCommit = new();
    private static readonly TaskCompletionSource<Exception?> Ended = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [LongestFact]
    public async Task Transaction_OfAGrainWhoseSiloIsStopping_GetsTheVotesOfOtherSilos()
    {
        var (stopping, other) = (cluster.Silos[0].Services, cluster.Silos[1].Services);
        var account = other.GetRequiredService<IGrainFactory>().GetGrain<IAccountGrain>("late");
        var address = stopping.GetRequiredService<ILocalSiloDetails>().SiloAddress;
        RequestContext.Set(IPlacementDirector.PlacementHintKey, other.GetRequiredService<ILocalSiloDetails>().SiloAddress);
        await cluster.Client.Transactions.RunAsync(_ => account.AddAsync(1), cancellationToken: Token);
        RequestContext.Clear();
        stopping.GetRequiredService<IGrainFactory>().GetGrain<ILateTeller>("teller").AddAsync(account).Ignore();
        await HasWritten.Task;

        var stopped = cluster.Cluster.StopAsync(cluster.Silos[0]);
        var membership = other.GetRequiredService<IClusterMembershipService>();
        await Eventually.TrueAsync(() => membership.CurrentSnapshot.GetSiloStatus(address) != SiloStatus.Active, "the silo is stopping");
        MayCommit.SetResult();

        Assert.Null(await Ended.Task);
        await stopped;
    }

    [PreferLocalPlacement]
    internal sealed class LateTeller(ClusterClient client) : Grain, ILateTeller
    {
        public async Task AddAsync(IAccountGrain account) => Ended.SetResult(await Record.ExceptionAsync(() => client.Transactions.RunAsync(
            async _ =>
            {
                await account.AddAsync(1);
                HasWritten.TrySetResult();
                await MayCommit.Task;
            },
            new() { Timeout = TimeSpan.FromMinutes(1) })));
    }
}
