using System.Threading.Channels;
using RabbitMQ.Client;
using RabbitMQ.Client.Events;

namespace Cluster.Locks.RabbitMq;

/// <summary>
/// The channel of one attempt to take a lock, and later of the held lock. When the channel ends, for whatever reason, the broker serves the
/// next consumer.
/// </summary>
internal sealed class LockChannel : IAsyncBasicConsumer, IAsyncDisposable
{
    private const int QuorumQueueRecounts = 5;
    private static readonly TimeSpan CountInterval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan KnockInterval = TimeSpan.FromMinutes(1);

    private readonly Publisher _publisher;
    private readonly IChannel _channel;
    private readonly OpenQueue _opened;
    private readonly string _queue;
    private readonly TokenTurn _turn = new(Guid.NewGuid());
    private readonly Channel<(TurnMessage Message, ulong Tag, bool IsRedelivered)> _deliveries =
        Channel.CreateUnbounded<(TurnMessage, ulong, bool)>();
    private readonly Lock _gate = new();

    private LockChannel(Publisher publisher, OpenQueue opened)
    {
        _publisher = publisher;
        _opened = opened;
        _channel = opened.Channel;
        _queue = opened.Name;
    }

    /// <summary>The heartbeat interval of the connection.</summary>
    public TimeSpan Heartbeat => _opened.Connection.Heartbeat;

    /// <summary>The broker has delivered something to this consumer, so it is the active one.</summary>
    public bool HasTurn => _turn.State != TurnState.Waiting;

    /// <summary>The token, once the lock is held.</summary>
    public long Token => _turn.Token;

    public static async Task<LockChannel> OpenAsync(Broker broker, LockQueues queues, string queue) =>
        new(broker.Publisher, await queues.OpenAsync(broker.Holding, queue).ConfigureAwait(false));

    /// <summary>Whether another client holds the lock or waits for it already.</summary>
    public async Task<bool> IsBusyAsync(TimeProvider time, CancellationToken cancellationToken)
    {
        var consumers = _opened.Consumers;

        // A quorum queue still counts a consumer for a moment after its channel was closed.
        for (var counts = 1; consumers > 0 && counts <= QuorumQueueRecounts && _opened.Kind != QueueKind.Classic; counts++)
        {
            await Task.Delay(CountInterval, time, cancellationToken).ConfigureAwait(false);
            consumers = await CountConsumersAsync(cancellationToken).ConfigureAwait(false);
        }

        return consumers > 0;
    }

    /// <summary>
    /// Waits to become the active consumer, and acquires the lock. Returns a timestamp at which this consumer was still active.
    /// </summary>
    /// <param name="time">The clock.</param>
    /// <param name="onInLine">Called once the broker has registered the consumer behind the earlier ones.</param>
    /// <param name="cancellationToken">Ends the wait, even when the broker hangs. The caller then disposes the channel.</param>
    public async Task<long> TakeAsync(TimeProvider time, Action onInLine, CancellationToken cancellationToken)
    {
        // A nonempty queue stays nonempty, because a consumer stores a new message before it removes the old ones. A queue with a delivery
        // limit gets a knock anyway. If the broker is rejecting messages, the attempt then fails here, without using up one of the token's
        // deliveries.
        if (_opened.Messages == 0 || _opened.Kind == QueueKind.LimitedQuorum)
            await _publisher.PublishAsync(_queue, _turn.Knock, cancellationToken).ConfigureAwait(false);
        await _channel.BasicConsumeAsync(_queue, autoAck: false, this, CancellationToken.None).WaitAsync(cancellationToken)
            .ConfigureAwait(false);
        onInLine();
        for (long served = 0, sent = 0; ;)
        {
            var step = await NextAsync(time, sent, cancellationToken).ConfigureAwait(false);
            if (step.Publish is { } message)
            {
                sent = time.GetTimestamp();

                // The broker delivers this token back only while it serves this consumer.
                if (message.Kind == TurnMessageKind.Token)
                    served = sent;
            }

            await DoAsync(step, cancellationToken).ConfigureAwait(false);
            if (_turn.State == TurnState.Held)
                return served;
        }
    }

    /// <summary>Handles deliveries while the lock is held. Returns the reason once the lock is lost or released.</summary>
    /// <param name="onServed">
    /// Called for each response to <see cref="AskAsync"/>, with a timestamp at which this consumer was still active.
    /// </param>
    public async Task<string> HoldAsync(Action<long> onServed)
    {
        try
        {
            await foreach (var delivery in _deliveries.Reader.ReadAllAsync().ConfigureAwait(false))
            {
                var step = On(delivery);
                if (step.AnswersAskOf is { } moment)
                    onServed(moment);
                await DoAsync(step, CancellationToken.None).ConfigureAwait(false);
                if (_turn.State == TurnState.Overtaken)
                    return "another client has a newer token";
            }

            return "its channel was closed";
        }
        catch (Exception e) when (BrokerFailure.Is(e) || e is ClusterException)
        {
            return e.Message;
        }
    }

    /// <inheritdoc cref="TokenTurn.Ask"/>
    public Task AskAsync(TimeProvider time, CancellationToken cancellationToken) =>
        DoAsync(turn => turn.Ask(time.GetTimestamp()), cancellationToken);

    /// <summary>How many consumers the queue has, this one included.</summary>
    public Task<uint> CountConsumersAsync(CancellationToken cancellationToken) =>
        _channel.ConsumerCountAsync(_queue, CancellationToken.None).WaitAsync(cancellationToken);

    /// <inheritdoc cref="TokenTurn.Refresh"/>
    public Task RefreshAsync(CancellationToken cancellationToken)
    {
        var canPublish = _publisher.BlockedBecause is null;
        return DoAsync(turn => turn.Refresh(canPublish), cancellationToken);
    }

    /// <summary>
    /// Closes the channel, so that the broker requeues unacknowledged messages and serves the next consumer. Waits only briefly for a hung
    /// broker, which closes the channel when it resumes.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        _deliveries.Writer.TryComplete();
        await CloseAsync().WaitAsync(CloseTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    IChannel? IAsyncBasicConsumer.Channel => _channel;

    Task IAsyncBasicConsumer.HandleBasicDeliverAsync(
        string consumerTag, ulong deliveryTag, bool redelivered, string exchange, string routingKey, IReadOnlyBasicProperties properties,
        ReadOnlyMemory<byte> body, CancellationToken cancellationToken)
    {
        try
        {
            _deliveries.Writer.TryWrite((TurnMessage.Read(body.Span), deliveryTag, redelivered));
        }
        catch (FormatException e)
        {
            _deliveries.Writer.TryComplete(
                new ClusterException($"The queue {_queue} contains a message that does not belong to a lock. Remove it.", e));
        }

        return Task.CompletedTask;
    }

    Task IAsyncBasicConsumer.HandleBasicCancelAsync(string consumerTag, CancellationToken cancellationToken) =>
        EndAsync("the queue was deleted, or its node stopped");

    Task IAsyncBasicConsumer.HandleBasicCancelOkAsync(string consumerTag, CancellationToken cancellationToken) => Task.CompletedTask;

    Task IAsyncBasicConsumer.HandleBasicConsumeOkAsync(string consumerTag, CancellationToken cancellationToken) => Task.CompletedTask;

    Task IAsyncBasicConsumer.HandleChannelShutdownAsync(object channel, ShutdownEventArgs reason) => EndAsync(reason.ReplyText);

    private Task EndAsync(string why)
    {
        _deliveries.Writer.TryComplete(new ChannelClosedException(why));
        return Task.CompletedTask;
    }

    private async Task CloseAsync()
    {
        try
        {
            // Waits until the broker has answered earlier requests. If it never does, missing heartbeats end the connection and with it the
            // consumer.
            await _channel.CloseAsync().ConfigureAwait(false);
            await _channel.DisposeAsync().ConfigureAwait(false);
        }
        catch (Exception e) when (BrokerFailure.Is(e) || e is OperationCanceledException)
        {
            // The connection has ended, and the channel with it.
        }
    }

    /// <summary>Returns the step for the next delivery, or a new probe if the last published message does not arrive in time.</summary>
    /// <param name="time">The clock.</param>
    /// <param name="sent">
    /// When that message was published. Other deliveries do not extend the timeout, or a client that keeps probing could postpone it
    /// forever.
    /// </param>
    /// <param name="cancellationToken">Ends the wait.</param>
    private async Task<TurnStep> NextAsync(TimeProvider time, long sent, CancellationToken cancellationToken)
    {
        while (true)
        {
            var left = Heartbeat - time.GetElapsedTime(sent);
            using var timeout = new CancellationTokenSource(!HasTurn ? KnockInterval : left > TimeSpan.Zero ? left : TimeSpan.Zero, time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
            try
            {
                return On(await _deliveries.Reader.ReadAsync(either.Token).ConfigureAwait(false));
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                if (HasTurn)
                {
                    lock (_gate)
                        return _turn.RestartDraining();
                }
            }

            await KnockAgainAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>A restarted node keeps only tokens. A new lock has none, so without a new knock no waiter would wake.</summary>
    private async Task KnockAgainAsync(CancellationToken cancellationToken)
    {
        try
        {
            await _publisher.PublishAsync(_queue, _turn.Knock, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (BrokerFailure.Is(e))
        {
            // The consumer keeps its place, and knocks again later.
        }
    }

    private TurnStep On((TurnMessage Message, ulong Tag, bool IsRedelivered) delivery)
    {
        lock (_gate)
            return _turn.Deliver(delivery.Message, delivery.Tag, delivery.IsRedelivered);
    }

    private Task DoAsync(Func<TokenTurn, TurnStep> next, CancellationToken cancellationToken)
    {
        TurnStep step;
        lock (_gate)
            step = next(_turn);
        return DoAsync(step, cancellationToken);
    }

    private async Task DoAsync(TurnStep step, CancellationToken cancellationToken)
    {
        if (step.Publish is { } message)
        {
            await _publisher.PublishAsync(_queue, message, cancellationToken).ConfigureAwait(false);
            if (message.Kind == TurnMessageKind.Token)
            {
                lock (_gate)
                    step = _turn.Confirmed(message);
            }
        }

        foreach (var tag in step.Acknowledge ?? [])
            await _channel.BasicAckAsync(tag, multiple: false, cancellationToken).ConfigureAwait(false);
        if (step.Return is { } returned)
            await _channel.BasicNackAsync(returned, multiple: false, requeue: true, cancellationToken).ConfigureAwait(false);
    }
}
