using Cluster.Locks;
using Cluster.Locks.RabbitMq;

namespace Cluster.Contracts.Locks;

/// <summary>Tests a broker that hangs, runs out of memory or enforces limits.</summary>
public sealed partial class RabbitMqLockTests
{
    /// <summary>Short, so that tests soon see whether a lock outlives it. A stall of two thirds of it can lose the lock.</summary>
    private static readonly TimeSpan ShortLease = TimeSpan.FromSeconds(6);

    /// <summary>Well above the timeout of the call under test, but below any other timeout.</summary>
    private static readonly TimeSpan Late = TimeSpan.FromSeconds(9);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task TryAcquire_BrokerHangs_EndsByItsTimeout_AndLeavesNoGhost(bool isConnected)
    {
        await using var locks = new RabbitMqLocks(Setting.Broker.Address);
        if (isConnected)
            await (await locks.CreateLock(Name).AcquireAsync(MaxWait, Cancellation)).DisposeAsync();

        Setting.Broker.Signal("STOP");
        try
        {
            Assert.Null(
                await locks.CreateLock(Name).TryAcquireAsync(TimeSpan.FromSeconds(1), Cancellation).AsTask().WaitAsync(Late, Cancellation));
        }
        finally
        {
            Setting.Broker.Signal("CONT");
        }

        await using var held = await (await LockAsync()).AcquireAsync(MaxWait, Cancellation);
    }

    [Fact]
    public async Task Acquire_BrokerHangs_EndsWhenItIsCancelled_AndLeavesNoGhost()
    {
        await using var locks = new RabbitMqLocks(Setting.Broker.Address);
        await (await locks.CreateLock(Name).AcquireAsync(MaxWait, Cancellation)).DisposeAsync();
        using var cancel = new CancellationTokenSource();

        Setting.Broker.Signal("STOP");
        try
        {
            var waiting = locks.CreateLock(Name).AcquireAsync(cancellationToken: cancel.Token).AsTask();
            await Task.Delay(TimeSpan.FromMilliseconds(200), Cancellation);
            await cancel.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting.WaitAsync(Late, Cancellation));
        }
        finally
        {
            Setting.Broker.Signal("CONT");
        }

        await using var held = await (await LockAsync()).AcquireAsync(MaxWait, Cancellation);
    }

    [LongestTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Holder_BrokerOutOfMemory_KeepsItsLock_AndOthersLearnWhyTheyGetNone(bool isReplicated)
    {
        await using var locks = new RabbitMqLocks(
            Setting.Broker.Address, new RabbitMqLocksOptions { Lease = ShortLease, Replicated = isReplicated });
        var held = await locks.CreateLock(Name).AcquireAsync(MaxWait, Cancellation);

        await Setting.Broker.ControlAsync("set_vm_memory_high_watermark", "0");
        try
        {
            var thrown = await Assert.ThrowsAsync<ClusterUnreachableException>(
                async () => await locks.CreateLock(Name + "/other").AcquireAsync(ShortLease, Cancellation));
            Assert.Contains("memory", thrown.Message, StringComparison.Ordinal);

            var fourLeasesOn = TimeProvider.System.GetUtcNow() + (5 * ShortLease);
            await Eventually.TrueAsync(() => held.Lost.IsCancellationRequested || held.LeaseExpiry > fourLeasesOn, "the lease goes on");
            Assert.True(held.IsHeld);
        }
        finally
        {
            await Setting.Broker.ControlAsync("set_vm_memory_high_watermark", "0.4");
        }

        await held.DisposeAsync();
        await using var other = await locks.CreateLock(Name + "/other").AcquireAsync(MaxWait, Cancellation);
    }

    [Fact]
    public async Task Acquire_MoreLocksThanAConnectionHasChannels_GivesThemAll()
    {
        await using var locks = new RabbitMqLocks(Setting.Broker.Address);

        var held = await Task.WhenAll(Enumerable.Range(0, 2 * RabbitMqServer.ChannelsPerConnection + 1)
            .Select(i => locks.CreateLock($"{Name}/{i}").AcquireAsync(MaxWait, Cancellation).AsTask()));

        Assert.All(held, one => Assert.True(one.IsHeld));
        foreach (var one in held)
            await one.DisposeAsync();
    }

    /// <summary>A queue hangs when it has no quorum. The broker then stops reading from any channel that published to it.</summary>
    [LongestFact]
    public async Task Acquire_QueueOfAnotherLockHangs_IsNotBlocked()
    {
        await using var locks = new RabbitMqLocks(Setting.Broker.Address, new RabbitMqLocksOptions { Replicated = true });
        await (await locks.CreateLock(Name).AcquireAsync(MaxWait, Cancellation)).DisposeAsync();
        await Setting.Broker.ControlAsync("eval", $"sys:suspend('%2F_{Queue}').");
        using var cancel = new CancellationTokenSource();
        var stuck = locks.CreateLock(Name).AcquireAsync(cancellationToken: cancel.Token).AsTask();
        await Task.Delay(TimeSpan.FromSeconds(1), Cancellation);

        await using (var other = await locks.CreateLock(Name + "/other").TryAcquireAsync(Late, Cancellation))
            Assert.NotNull(other);

        Assert.False(stuck.IsCompleted);
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => stuck);
        await Setting.Broker.ControlAsync("eval", $"sys:resume('%2F_{Queue}').");
        await using var held = await locks.CreateLock(Name).AcquireAsync(MaxWait, Cancellation);
    }

    [Fact]
    public async Task Acquire_VirtualHostThatIsNotThere_SaysSo()
    {
        await using var locks = new RabbitMqLocks(new Uri(Setting.Broker.Address, "nowhere"));

        var thrown = await Assert.ThrowsAsync<ClusterException>(
            async () => await locks.CreateLock(Name).AcquireAsync(MaxWait, Cancellation));

        Assert.Contains("nowhere", thrown.Message, StringComparison.Ordinal);
    }
}
