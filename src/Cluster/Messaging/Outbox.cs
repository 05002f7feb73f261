namespace Cluster.Messaging;

/// <summary>The batch and queue limits of an <see cref="Outbox{T}"/>.</summary>
/// <param name="MaxInFlight">The maximum number of messages in flight.</param>
/// <param name="ItemsPerMessage">The maximum number of items in a message.</param>
/// <param name="BytesPerMessage">The size at which a message is full. Its last item may exceed the limit.</param>
/// <param name="Kept">The maximum number of queued items. Further items are dropped, and their sender must retry.</param>
internal readonly record struct OutboxLimits(
    int MaxInFlight, int ItemsPerMessage = int.MaxValue, int BytesPerMessage = int.MaxValue, int Kept = int.MaxValue);

/// <summary>Specifies when, and on which thread, an outbox sends a message that is ready.</summary>
internal enum Departure
{
    /// <summary>Immediately, on the calling thread. The caller must not hold a lock.</summary>
    AtOnce,

    /// <summary>
    /// Immediately if the thread pool's queue is empty, otherwise after the queued work. Callers that got their responses in one batch then
    /// share the next batch. The caller must not hold a lock.
    /// </summary>
    AfterQueuedWork,

    /// <summary>See <see cref="Pass.Defer"/>.</summary>
    AfterPass,

    /// <summary>See <see cref="Pass.Begin"/>.</summary>
    OnPool,
}

/// <summary>
/// Batches items into messages. Items added while messages are in flight share the next message. An additional message is sent only if it
/// is full or has at least as many items as are in flight, because a few large messages cost far less than many small ones. Thread-safe.
/// </summary>
/// <param name="limits">The batch and queue limits.</param>
/// <param name="departure">When messages are sent.</param>
/// <param name="carry">Sends a message and handles its response. The message is in flight until the task completes.</param>
/// <param name="lost">Called when <paramref name="carry"/> fails. The message may have arrived.</param>
internal sealed class Outbox<T>(OutboxLimits limits, Departure departure, Func<T[], Task> carry, Action<T[], Exception> lost)
    : IThreadPoolWorkItem
{
    private readonly Lock _gate = new();
    private readonly Queue<T> _queue = new();
    private int _urgent;
    private int _messages;
    private int _inFlight;
    private bool _isDue;

    /// <summary>Creates an outbox for one-way messages.</summary>
    public Outbox(Departure departure, Action<T[]> deliver, Action<T[], Exception> lost)
        : this(new OutboxLimits(MaxInFlight: 1), departure, items =>
        {
            deliver(items);
            return Task.CompletedTask;
        }, lost)
    {
    }

    /// <summary>Estimates an item's size in bytes. Null if all items are small.</summary>
    public Func<T, int>? SizeOf { get; init; }

    /// <summary>Whether an item may be delayed until the next message or <see cref="Flush"/>. Null if no item may.</summary>
    public Predicate<T>? CanWait { get; init; }

    /// <summary>Queues items to be sent in order.</summary>
    public void Add(params ReadOnlySpan<T> items)
    {
        lock (_gate)
        {
            foreach (var item in items[..Math.Min(items.Length, limits.Kept - _queue.Count)])
            {
                _queue.Enqueue(item);
                if (CanWait?.Invoke(item) != true)
                    _urgent++;
            }

            if (!BecomesDue())
                return;
        }

        Depart();
    }

    /// <summary>Sends the delayed items.</summary>
    public void Flush()
    {
        lock (_gate)
        {
            if (_queue.Count > 0)
                _urgent = Math.Max(_urgent, 1);
            if (!BecomesDue())
                return;
        }

        Depart();
    }

    /// <summary>Sends the next message. Only one thread sends at a time, so synchronous completions do not recurse.</summary>
    public void Execute() =>
        Pass.Together(this, static outbox => outbox.SendDue(), isFree: departure is Departure.AfterPass or Departure.OnPool);

    private bool MayLeave => _urgent > 0 && _messages < limits.MaxInFlight && _queue.Count >= Math.Min(_inFlight, limits.ItemsPerMessage);

    private bool BecomesDue() => !_isDue && (_isDue = MayLeave);

    private void Depart()
    {
        if (departure == Departure.AfterPass)
            Pass.Defer(this);
        else if (departure == Departure.OnPool)
            Pass.Begin(this);
        else if (Pass.IsThreadPlain && (departure == Departure.AtOnce || ThreadPool.PendingWorkItemCount == 0))
            Pass.RunDetached(this);
        else
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    private void SendDue()
    {
        do
        {
            _ = CarryAsync(Take());
            lock (_gate)
            {
                if (!(_isDue = MayLeave))
                    return;
            }
        }
        while (departure == Departure.AtOnce);

        // Yield the thread, or continuous producers would keep this pass from ending.
        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    private async Task CarryAsync(T[] message)
    {
        try
        {
            await carry(message).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            lost(message, failure);
        }
        finally
        {
            bool isDue;
            lock (_gate)
            {
                _messages--;
                _inFlight -= message.Length;
                isDue = BecomesDue();
            }

            if (isDue)
                Depart();
        }
    }

    private T[] Take()
    {
        lock (_gate)
        {
            var (message, count) = (new T[Math.Min(_queue.Count, limits.ItemsPerMessage)], 0);
            for (var bytes = 0; count < message.Length && bytes < limits.BytesPerMessage; count++)
            {
                var item = message[count] = _queue.Dequeue();
                bytes += SizeOf?.Invoke(item) ?? 0;
                if (_urgent > 0 && CanWait?.Invoke(item) != true)
                    _urgent--;
            }

            // A flush is over when the queue is empty.
            if (_queue.Count == 0)
                _urgent = 0;
            _messages++;
            _inFlight += count;
            return count == message.Length ? message : message[..count];
        }
    }
}
