using System.Text;
using Cluster.Locks.RabbitMq;
using Microsoft.Extensions.Logging.Abstractions;
using RabbitMQ.Client;

namespace Cluster.Contracts.Locks;

/// <summary>Tests both queue types, and the queues that 0.1.0 created, whose arguments are the constants here.</summary>
public sealed partial class RabbitMqLockTests
{
    private static readonly Dictionary<string, object?> ReleasedClassic =
        new() { ["x-single-active-consumer"] = true, ["x-queue-type"] = "classic" };
    private static readonly Dictionary<string, object?> ReleasedReplicated =
        new() { ["x-single-active-consumer"] = true, ["x-queue-type"] = "quorum" };

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Acquire_LockThatAReleasedProgramMade_GoesOnWithItsQueueAndTokens(bool wasReplicated)
    {
        var arguments = wasReplicated ? ReleasedReplicated : ReleasedClassic;
        await using var connection = await ConnectAsync();
        await using var channel = await connection.CreateChannelAsync(new CreateChannelOptions(true, true), Cancellation);
        await channel.QueueDeclareAsync(
            Queue, durable: true, exclusive: false, autoDelete: false, arguments, cancellationToken: Cancellation);
        await channel.BasicPublishAsync(
            "", Queue, true, new BasicProperties { Persistent = true }, Encoding.ASCII.GetBytes($"Token {Guid.NewGuid():N} 41 0"),
            Cancellation);
        var mine = await LockAsync();

        for (var token = 42; token < 45; token++)
        {
            await using var held = await mine.AcquireAsync(MaxWait, Cancellation);
            Assert.Equal(token, held.FencingToken);
        }

        await channel.QueueDeclareAsync(
            Queue, durable: true, exclusive: false, autoDelete: false, arguments, cancellationToken: Cancellation);
    }

    [Theory]
    [InlineData(null, false, false)]
    [InlineData(null, true, true)]
    [InlineData(false, true, false)]
    [InlineData(true, false, true)]
    public async Task OpenAsync_NewLock_GetsTheQueueThatSuitsTheBroker_UnlessConfigured(bool? replicated, bool isVersion4, bool isQuorum)
    {
        await using var broker = new Broker(Setting.Broker.Address, TimeSpan.FromSeconds(10));

        var opened = await new LockQueues(replicated, NullLogger.Instance, isVersion4).OpenAsync(broker.Holding, Queue);

        Assert.Equal(isQuorum ? QueueKind.Quorum : QueueKind.Classic, opened.Kind);
    }

    /// <summary>Two queues for one name would be two independent locks.</summary>
    [Fact]
    public async Task Acquire_NewReplicatedLock_IsSharedWithProgramsWithoutReplicated()
    {
        await using var locks = new RabbitMqLocks(Setting.Broker.Address, new RabbitMqLocksOptions { Replicated = true });
        await using var others = new RabbitMqLocks(Setting.Broker.Address, new RabbitMqLocksOptions { Replicated = false });
        await using (await locks.CreateLock(Name).AcquireAsync(MaxWait, Cancellation))
            Assert.Null(await others.CreateLock(Name).TryAcquireAsync(TimeSpan.Zero, Cancellation));

        await using var held = await others.CreateLock(Name).AcquireAsync(MaxWait, Cancellation);
        Assert.Equal(2, held.FencingToken);
    }

    /// <summary>
    /// RabbitMQ 4 needs an argument to lift a quorum queue's delivery limit. A queue created on RabbitMQ 3 lacks that argument, and the
    /// broker rejects a declaration that differs.
    /// </summary>
    [Fact]
    public async Task OpenAsync_ReplicatedQueueFromBeforeTheUpgradeToRabbitMq4_TakesItAsItIs()
    {
        await using var broker = new Broker(Setting.Broker.Address, TimeSpan.FromSeconds(10));
        await using var connection = await ConnectAsync();
        await using var channel = await connection.CreateChannelAsync(cancellationToken: Cancellation);
        await channel.QueueDeclareAsync(
            Queue, durable: true, exclusive: false, autoDelete: false, ReleasedReplicated, cancellationToken: Cancellation);

        var opened = await new LockQueues(isQuorum: null, NullLogger.Instance, isVersion4: true).OpenAsync(broker.Holding, Queue);

        Assert.Equal(QueueKind.LimitedQuorum, opened.Kind);
    }

    /// <summary>Without the single-active-consumer setting, two clients could hold the lock.</summary>
    [Fact]
    public async Task Acquire_QueueThatIsNoLocks_IsRefused()
    {
        await using var connection = await ConnectAsync();
        await using var channel = await connection.CreateChannelAsync(cancellationToken: Cancellation);
        await channel.QueueDeclareAsync(Queue, durable: true, exclusive: false, autoDelete: false, cancellationToken: Cancellation);

        var thrown = await Assert.ThrowsAsync<ClusterException>(async () => await (await LockAsync()).AcquireAsync(MaxWait, Cancellation));

        Assert.Contains(Queue, thrown.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Acquire_QueueWithAMessageThatIsNoLocks_SaysSo()
    {
        await (await (await LockAsync()).AcquireAsync(MaxWait, Cancellation)).DisposeAsync();
        await using var connection = await ConnectAsync();
        await using var channel = await connection.CreateChannelAsync(new CreateChannelOptions(true, true), Cancellation);
        await channel.BasicPublishAsync("", Queue, true, new BasicProperties(), "hello"u8.ToArray(), Cancellation);

        var thrown = await Assert.ThrowsAsync<ClusterException>(async () => await (await LockAsync()).AcquireAsync(MaxWait, Cancellation));

        Assert.Contains("Remove it", thrown.Message, StringComparison.Ordinal);
    }

    private string Queue => new RabbitMqLocksOptions().QueuePrefix + Cluster.Locks.Local.LockFileName.Of(Name);

    private Task<IConnection> ConnectAsync() =>
        new ConnectionFactory { Uri = Setting.Broker.Address, AutomaticRecoveryEnabled = false }.CreateConnectionAsync(Cancellation);
}
