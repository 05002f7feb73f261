using Cluster.Locks;
using Cluster.TestKit.Silos;
using Medallion.Threading;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Contracts.Locks;

/// <summary>Runs the contract against cluster locks, with one silo and a separate client for each provider.</summary>
public sealed class ClusterLockTests(ClusterLockTests.Provider setting, ITestOutputHelper output)
    : LeasedLockProviderContract<ClusterLockTests.Provider>(setting, output)
{
    [Fact]
    public async Task SynchronousCalls_OfAllOtherLocks_OnAThreadWithAContext_End()
    {
        var (locks, other) = ((ClusterLocks)await OpenAsync(), (ClusterLocks)await OpenAsync());
        var thread = new OneThread();

        await thread.RunAsync(() =>
        {
            IDistributedUpgradeableReaderWriterLock shared = locks.ReaderWriterLock(Name);
            IDistributedReaderWriterLock elsewhere = other.ReaderWriterLock(Name);
            using (shared.AcquireReadLock(MaxWait, Cancellation))
            using (elsewhere.TryAcquireReadLock(cancellationToken: Cancellation))
                Assert.Null(shared.TryAcquireWriteLock(cancellationToken: Cancellation));
            using (shared.AcquireWriteLock(MaxWait, Cancellation))
                Assert.Null(elsewhere.TryAcquireReadLock(cancellationToken: Cancellation));
            using (var upgradeable = shared.TryAcquireUpgradeableReadLock(MaxWait, Cancellation)!)
            {
                using (elsewhere.AcquireReadLock(MaxWait, Cancellation))
                    Assert.False(upgradeable.TryUpgradeToWriteLock(cancellationToken: Cancellation));
                Assert.True(upgradeable.TryUpgradeToWriteLock(MaxWait, Cancellation));
            }

            using (var upgradeable = shared.AcquireUpgradeableReadLock(MaxWait, Cancellation))
                upgradeable.UpgradeToWriteLock(MaxWait, Cancellation);

            IDistributedSemaphore semaphore = locks.Semaphore(Name, 1);
            using (semaphore.Acquire(MaxWait, Cancellation))
                Assert.Null(((IDistributedSemaphore)other.Semaphore(Name, 1)).TryAcquire(cancellationToken: Cancellation));
            using var permit = semaphore.TryAcquire(MaxWait, Cancellation);
            Assert.NotNull(permit);
            return Task.CompletedTask;
        }).WaitAsync(MaxWait, Cancellation);
    }

    public sealed class Provider : LockProviderSetting
    {
        private readonly NodeCluster _cluster = NodeCluster.Embedded();

        public override bool HasLease => true;

        protected override IReadOnlyList<string> Arguments => [];

        protected override IReadOnlyDictionary<string, string?> Environment => _cluster.Settings;

        public override async ValueTask InitializeAsync() => await _cluster.StartAsync("silo-1");

        public override async ValueTask<IFencedLockProvider> OpenAsync(TimeProvider? time = null) =>
            (await _cluster.ConnectAsync(configure: client => client.Services.AddSingleton(time ?? TimeProvider.System))).Locks;

        public override async ValueTask DisposeAsync()
        {
            await _cluster.DisposeAsync();
            await base.DisposeAsync();
        }
    }
}
