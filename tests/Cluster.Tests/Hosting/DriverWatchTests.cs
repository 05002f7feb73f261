using Cluster.Silo;

namespace Cluster.Tests.Hosting;

public sealed class DriverWatchTests
{
    [Fact]
    public async Task Call_ThatFailsBecauseTheSilosStop_DoesNotFailTheHost()
    {
        using var watch = new Watch();
        await watch.StartAsync(TestContext.Current.CancellationToken);
        await watch.Listing.Task;

        await watch.StopAsync(TestContext.Current.CancellationToken);

        Assert.True(watch.ExecuteTask!.IsCompletedSuccessfully);
    }

    private sealed class Watch() : DriverWatch<string>(new NoMembers(), TimeProvider.System)
    {
        public TaskCompletionSource Listing { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        protected override async Task<IReadOnlyList<string>> ListAsync(CancellationToken cancellationToken)
        {
            Listing.SetResult();
            await Task.Delay(Timeout.Infinite, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw new SiloUnavailableException();
        }

        protected override Task CallAsync(string name, CancellationToken cancellationToken) => Task.CompletedTask;

        protected override void ListFailed(Exception exception) => Assert.Fail("A stopping silo logs no failure.");

        protected override void CallFailed(Exception exception, string name) => Assert.Fail("There is nothing to call.");
    }

    private sealed class NoMembers : IClusterMembershipService
    {
        public ClusterMembershipSnapshot CurrentSnapshot => throw new NotSupportedException();

        public IAsyncEnumerable<ClusterMembershipSnapshot> MembershipUpdates => AsyncEnumerable.Empty<ClusterMembershipSnapshot>();

        public ValueTask Refresh(MembershipVersion minimumVersion, CancellationToken cancellationToken) => default;

        public Task<bool> TryKill(SiloAddress siloAddress) => throw new NotSupportedException();
    }
}
