using System.Collections.Concurrent;
using RabbitMQ.Client;

namespace Cluster.Locks.RabbitMq;

/// <summary>
/// Publishes messages for all locks of a process. Each channel carries one message at a time: while a quorum queue lacks its majority, the
/// broker handles nothing else on a channel that has published to it, and other locks must not wait for that.
/// </summary>
internal sealed class Publisher : IAsyncDisposable
{
    private static readonly CreateChannelOptions Confirming = new(
        publisherConfirmationsEnabled: true, publisherConfirmationTrackingEnabled: true);

    private readonly Connections _connections;
    private readonly ConcurrentBag<IChannel> _idle = [];
    private volatile Blockage? _blockage;

    public Publisher(Func<Task<IConnection>> connect) => _connections = new Connections(async () =>
    {
        var connection = await connect().ConfigureAwait(false);
        connection.ConnectionBlockedAsync += (_, blocked) => SetAsync(new Blockage(blocked.Reason));
        connection.ConnectionUnblockedAsync += (_, _) => SetAsync(null);
        connection.ConnectionShutdownAsync += (_, _) => SetAsync(null);
        return connection;
    });

    /// <summary>Why the broker accepts no messages at the moment; null when it does, as far as is known.</summary>
    public string? BlockedBecause => _blockage?.Reason;

    /// <summary>
    /// Publishes a message, and returns when the broker has stored it. After a cancellation the broker may still store it.
    /// </summary>
    public async Task PublishAsync(string queue, TurnMessage message, CancellationToken cancellationToken)
    {
        // A message sent now would reach the queue when the broker reads again, long after its sender has given up.
        while (_blockage is { } blockage)
            await blockage.Over.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
        var channel = await TakeChannelAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            await channel.BasicPublishAsync(
                exchange: "", queue, mandatory: true, new BasicProperties { Persistent = message.Kind == TurnMessageKind.Token },
                message.Write(), cancellationToken).ConfigureAwait(false);
        }
        catch
        {
            _ = CloseAsync(channel);
            throw;
        }

        _idle.Add(channel);
    }

    public ValueTask DisposeAsync() => _connections.DisposeAsync();

    private static async Task CloseAsync(IChannel channel)
    {
        try
        {
            await channel.DisposeAsync().ConfigureAwait(false);
        }
        catch (Exception e) when (BrokerFailure.Is(e) || e is OperationCanceledException)
        {
            // The channel was already closed with its connection.
        }
    }

    private async Task<IChannel> TakeChannelAsync(CancellationToken cancellationToken)
    {
        while (_idle.TryTake(out var idle))
        {
            if (idle.IsOpen)
                return idle;
            await CloseAsync(idle).ConfigureAwait(false);
        }

        var opening = _connections.OpenChannelAsync(Confirming);
        try
        {
            return (await opening.WaitAsync(cancellationToken).ConfigureAwait(false)).Channel;
        }
        catch (OperationCanceledException)
        {
            _ = KeepForOthersAsync(opening);
            throw;
        }
    }

    private async Task KeepForOthersAsync(Task<(IConnection Connection, IChannel Channel)> opening)
    {
        try
        {
            _idle.Add((await opening.ConfigureAwait(false)).Channel);
        }
        catch (Exception e) when (BrokerFailure.Is(e))
        {
            // The next publish opens its own channel.
        }
    }

    private Task SetAsync(Blockage? blockage)
    {
        Interlocked.Exchange(ref _blockage, blockage)?.Over.TrySetResult();
        return Task.CompletedTask;
    }

    private sealed record Blockage(string Reason)
    {
        public TaskCompletionSource Over { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
