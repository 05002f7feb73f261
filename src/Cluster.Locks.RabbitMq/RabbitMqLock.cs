using System.Threading.Channels;
using Cluster.Locks.Local;
using RabbitMQ.Client.Exceptions;

namespace Cluster.Locks.RabbitMq;

/// <summary>A lock kept by a broker. A waiter is a consumer of the lock's queue, and is served when its turn comes.</summary>
internal sealed class RabbitMqLock(RabbitMqLocks locks, string name, LocalTurns turns) : FencedLock(name, turns, locks.Time)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan CountInterval = TimeSpan.FromMilliseconds(100);

    private string Queue => locks.Options.QueuePrefix + LockFileName.Of(Name);

    protected override async ValueTask<FencedLockHandle?> TakeAsync(LocalTurn turn, Deadline deadline, CancellationToken cancellationToken)
    {
        // An attempt with a zero timeout does not wait for other holders, but must still wait for the broker's responses.
        using var timeout = new CancellationTokenSource(deadline.IsNow ? locks.Options.AnswerTimeout : deadline.Left, Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        Exception? failure = null;
        var isInLine = false;
        while (true)
        {
            var began = Time.GetTimestamp();
            try
            {
                return await TryOnceAsync(turn, deadline.IsNow, () => isInLine = true, either.Token).ConfigureAwait(false);
            }
            catch (Exception e) when (cancellationToken.IsCancellationRequested && (e is OperationCanceledException || BrokerFailure.Is(e)))
            {
                throw new OperationCanceledException(cancellationToken);
            }
            catch (OperationCanceledException) when (timeout.IsCancellationRequested)
            {
                // Null means that another client holds the lock, which would be misleading when the broker is failing.
                var isSilent = Time.GetElapsedTime(began) >= locks.Options.AnswerTimeout;
                var isFailing = isSilent || failure is not null || locks.Broker.Publisher.BlockedBecause is not null;
                return deadline.IsNow || (!isInLine && isFailing) ? throw Unreachable(failure) : null;
            }
            catch (ChannelClosedException e) when (e.InnerException is ClusterException wrong)
            {
                throw new ClusterException(wrong.Message, e);
            }
            catch (Exception e) when (BrokerFailure.IsPermanent(e))
            {
                throw new ClusterException($"The broker refuses the lock {Name} (queue {Queue}): {e.GetBaseException().Message}", e);
            }
            catch (Exception e) when (BrokerFailure.Is(e) && !locks.IsDisposed)
            {
                if (deadline.IsNow || deadline.HasPassed)
                    throw Unreachable(e);
                failure = e;
                isInLine = false;
            }

            await Task.Delay(deadline.AtMost(RetryDelay), Time, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task<RabbitMqLockHandle?> TryOnceAsync(LocalTurn turn, bool atOnce, Action onInLine, CancellationToken cancellationToken)
    {
        var channel = await OpenAsync(cancellationToken).ConfigureAwait(false);
        var handle = default(RabbitMqLockHandle);
        try
        {
            if (atOnce && await channel.IsBusyAsync(Time, cancellationToken).ConfigureAwait(false))
                return null;
            using var busy = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            var taking = channel.TakeAsync(Time, onInLine, busy.Token);
            if (atOnce && !await WaitUnlessBusyAsync(channel, taking, busy).ConfigureAwait(false))
                return null;
            var served = await taking.ConfigureAwait(false);

            // The lease may already have expired, for example if this process was paused.
            if (Time.GetElapsedTime(served) < channel.Heartbeat)
                handle = new RabbitMqLockHandle(locks, channel, Name, turn, served);
            return handle ?? throw new TimeoutException($"This waiter missed its turn for the lock {Name}.");
        }
        finally
        {
            if (handle is null)
                await channel.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Opens a channel for an attempt. If it opens only after the cancellation, it is closed.</summary>
    private async Task<LockChannel> OpenAsync(CancellationToken cancellationToken)
    {
        var opening = LockChannel.OpenAsync(locks.Broker, locks.Queues, Queue);
        try
        {
            return await opening.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            _ = CloseWhenOpenAsync(opening);
            throw;
        }
    }

    private static async Task CloseWhenOpenAsync(Task<LockChannel> opening)
    {
        try
        {
            await (await opening.ConfigureAwait(false)).DisposeAsync().ConfigureAwait(false);
        }
        catch (Exception e) when (BrokerFailure.Is(e))
        {
            // The channel never opened, so there is nothing to close.
        }
    }

    /// <summary>Waits for the lock, which was free a moment ago. Returns false if another client was faster.</summary>
    private async Task<bool> WaitUnlessBusyAsync(LockChannel channel, Task taking, CancellationTokenSource busy)
    {
        while (true)
        {
            await taking.WaitAsync(CountInterval, Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (taking.IsCompleted)
                return true;
            if (channel.HasTurn || await channel.CountConsumersAsync(busy.Token).ConfigureAwait(false) < 2)
                continue;
            await busy.CancelAsync().ConfigureAwait(false);
            await taking.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return taking.IsCompletedSuccessfully;
        }
    }

    private ClusterUnreachableException Unreachable(Exception? why)
    {
        var reason = locks.Broker.Publisher.BlockedBecause is { } blocked ? $"It is not accepting messages: {blocked}."
            : why is null ? $"It hangs, or the nodes of the queue {Queue} are down."
            : why is PublishException { IsReturn: false } ? $"The queue {Queue} rejects messages. A majority of its nodes must be up. "
                + $"If they are, the broker lost the queue in a crash: delete it, and the lock starts again with token 1."
            : why.GetBaseException().Message;
        return new(
            $"The broker {locks.BrokerName} did not answer whether the lock {Name} is free. It is not held, and the request is withdrawn. "
                + $"{reason}",
            why);
    }
}
