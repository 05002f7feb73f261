using Cluster.Locks.RabbitMq;

namespace Cluster.Contracts.Locks;

/// <summary>Runs the contract with quorum queues, which new locks get on RabbitMQ 4 anyway.</summary>
public sealed class ReplicatedRabbitMqLockTests(ReplicatedRabbitMqLockTests.Provider setting, ITestOutputHelper output)
    : LeasedLockProviderContract<ReplicatedRabbitMqLockTests.Provider>(setting, output)
{
    [Fact]
    public async Task TryAcquire_RightAfterTheRelease_GivesTheLock()
    {
        var (one, other) = (await LockAsync(), await LockAsync());
        for (var i = 0; i < 20; i++)
        {
            await (await one.AcquireAsync(MaxWait, Cancellation)).DisposeAsync();
            await using var held = await other.TryAcquireAsync(TimeSpan.Zero, Cancellation);
            Assert.NotNull(held);
        }
    }

    public sealed class Provider : RabbitMqLockTests.Provider
    {
        protected override RabbitMqLocksOptions Options => new() { Replicated = true };
    }
}
