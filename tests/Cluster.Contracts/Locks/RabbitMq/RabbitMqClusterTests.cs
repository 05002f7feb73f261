using Cluster.Locks.RabbitMq;

namespace Cluster.Contracts.Locks;

/// <summary>Tests brokers whose nodes crash, are partitioned or lose data.</summary>
public sealed class RabbitMqClusterTests : IAsyncLifetime
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);
    private static readonly RabbitMqLocksOptions Replicated = new() { Replicated = true };

    private readonly List<RabbitMqServer> _others = [];
    private RabbitMqServer? _first;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        FullSize.SkipUnlessWanted("Starting the nodes of a broker takes long.");
        _first = await RabbitMqServer.TryStartAsync();
        Assert.SkipWhen(_first is null, RabbitMqServer.WhyNot);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var node in _others)
            await node.DisposeAsync();
        if (_first is not null)
            await _first.DisposeAsync();
    }

    [Fact]
    public async Task Acquire_NodeOfTheQueueIsDown_WaitsForIt()
    {
        var second = await StartAnotherNodeAsync();
        await using var locks = new RabbitMqLocks(_first!.Address, new RabbitMqLocksOptions { AnswerTimeout = TimeSpan.FromSeconds(1) });
        await using var there = new RabbitMqLocks(second.Address, new RabbitMqLocksOptions { Replicated = false });
        var held = await there.CreateLock("home").AcquireAsync(MaxWait, Cancellation);

        await second.KillAsync();
        var thrown = await Assert.ThrowsAsync<ClusterUnreachableException>(
            async () => await locks.CreateLock("home").TryAcquireAsync(TimeSpan.FromSeconds(2), Cancellation));

        // RabbitMQ 4 blocks the request for a minute before it reports that the node is down.
        Assert.Contains(
            _first.Version < 4 ? "is down or inaccessible" : "the nodes of the queue", thrown.Message, StringComparison.Ordinal);
        var waiting = locks.CreateLock("home").AcquireAsync(MaxWait + RabbitMqServer.StartTimeout, Cancellation).AsTask();
        await second.StartAsync();

        await using var next = await waiting;
        Assert.True(next.FencingToken > held.FencingToken);
    }

    [Fact]
    public async Task Acquire_OneOfThreeNodesIsDown_GoesOnWithNewerTokens()
    {
        var second = await StartAnotherNodeAsync();
        await StartAnotherNodeAsync();
        await using var there = new RabbitMqLocks(second.Address, Replicated);
        await using var locks = new RabbitMqLocks(_first!.Address, Replicated);
        var held = await there.CreateLock("three").AcquireAsync(MaxWait, Cancellation);
        var waiting = locks.CreateLock("three").AcquireAsync(MaxWait, Cancellation).AsTask();

        await second.KillAsync();

        await using var next = await waiting;
        Assert.True(next.FencingToken > held.FencingToken);
        await Eventually.TrueAsync(() => held.Lost.IsCancellationRequested, "the former holder learns it");
    }

    /// <summary>A quorum queue then activates the next consumer. The previous one stays connected and is not notified.</summary>
    [Fact]
    public async Task Holder_ItsNodeWasCutOffForAMoment_LearnsThatItsLockIsLost()
    {
        await using var locks = new RabbitMqLocks(_first!.Address, Replicated);
        await (await locks.CreateLock("cut").AcquireAsync(MaxWait, Cancellation)).DisposeAsync();
        var second = await StartAnotherNodeAsync();
        await using var there = new RabbitMqLocks(
            second.Address, new RabbitMqLocksOptions { Replicated = true, Lease = TimeSpan.FromSeconds(2) });
        var held = await there.CreateLock("cut").AcquireAsync(MaxWait, Cancellation);
        var waiting = locks.CreateLock("cut").AcquireAsync(MaxWait, Cancellation).AsTask();

        await _first.ControlAsync("eval", "[erlang:disconnect_node(Node) || Node <- nodes()].");

        await using var next = await waiting;
        Assert.True(next.FencingToken > held.FencingToken);
        await Eventually.TrueAsync(() => held.Lost.IsCancellationRequested, "the former holder learns it");
        Assert.True(next.IsHeld);
    }

    /// <summary>A single-node broker crashes just after the lock's first use.</summary>
    [Fact]
    public async Task Acquire_QueueThatTheBrokerLostInACrash_SaysWhatToDo()
    {
        await using var locks = new RabbitMqLocks(_first!.Address, Replicated);
        await (await locks.CreateLock("forgotten").AcquireAsync(MaxWait, Cancellation)).DisposeAsync();
        await _first.KillAsync();
        _first.LoseQueues();
        await _first.StartAsync();
        // The broker rejects messages after the tick time plus five seconds.
        await _first.ControlAsync("eval", "application:set_env(kernel, net_ticktime, 1).");

        var thrown = await Assert.ThrowsAsync<ClusterUnreachableException>(
            async () => await locks.CreateLock("forgotten").AcquireAsync(TimeSpan.FromSeconds(15), Cancellation));

        var queue = new RabbitMqLocksOptions().QueuePrefix + Cluster.Locks.Local.LockFileName.Of("forgotten");
        Assert.Contains($"The queue {queue} rejects messages", thrown.Message, StringComparison.Ordinal);
        Assert.Contains("delete it", thrown.Message, StringComparison.Ordinal);
        await _first.ControlAsync("delete_queue", queue);
        await using var held = await locks.CreateLock("forgotten").AcquireAsync(MaxWait, Cancellation);
    }

    private async Task<RabbitMqServer> StartAnotherNodeAsync()
    {
        _others.Add(await _first!.StartAnotherNodeAsync());
        return _others[^1];
    }
}
