namespace Cluster.Messaging;

/// <summary>How much an <see cref="Outbox{T}"/> puts into one message, and how much it keeps.</summary>
/// <param name="UnderWay">How many messages may be under way at once.</param>
/// <param name="ItemsPerMessage">The most items of a message.</param>
/// <param name="BytesPerMessage">A message is full with so many; a larger item closes it.</param>
/// <param name="Kept">How many items may wait. Further ones are dropped, and their owner sends them again.</param>
internal readonly record struct OutboxLimits(
    int UnderWay, int ItemsPerMessage = int.MaxValue, int BytesPerMessage = int.MaxValue, int Kept = int.MaxValue);

/// <summary>When, and on which thread, an outbox makes a message that may leave.</summary>
internal enum Departure
{
    /// <summary>On the thread that adds. The caller holds no lock.</summary>
    AtOnce,

    /// <summary>
    /// At once if no work waits for the pool, else behind that work: callers that were answered together call again together. The caller
    /// holds no lock.
    /// </summary>
    BehindCallers,

    /// <summary>See <see cref="Pass.Defer"/>.</summary>
    AfterPass,

    /// <summary>See <see cref="Pass.Begin"/>.</summary>
    OnPool,
}

/// <summary>
/// The batcher: gathers items into messages. Items that come while messages are under way go together in the next one. A further message
/// leaves only when it carries no less than all that are under way, because few large messages cost far less than many small ones. Safe for
/// use by many threads at once.
/// </summary>
/// <param name="limits">The sizes.</param>
/// <param name="departure">When messages leave.</param>
/// <param name="carry">Sends a message and handles its answer. The message is under way until the task ends.</param>
/// <param name="lost">Called when <paramref name="carry"/> fails. The message may have arrived.</param>
internal sealed class Outbox<T>(OutboxLimits limits, Departure departure, Func<T[], Task> carry, Action<T[], Exception> lost)
    : IThreadPoolWorkItem
{
    private readonly Lock _gate = new();
    private readonly Queue<T> _queue = new();
    private int _urgent;
    private int _messages;
    private int _underWay;
    private bool _isDue;

    /// <summary>An outbox for messages that get no answer.</summary>
    public Outbox(Departure departure, Action<T[]> deliver, Action<T[], Exception> lost)
        : this(new OutboxLimits(UnderWay: 1), departure, items =>
        {
            deliver(items);
            return Task.CompletedTask;
        }, lost)
    {
    }

    /// <summary>About how many bytes an item takes; null where all are small.</summary>
    public Func<T, int>? SizeOf { get; init; }

    /// <summary>Whether an item may wait for others to go with, until <see cref="Flush"/>; null when none may.</summary>
    public Predicate<T>? CanWait { get; init; }

    /// <summary>Sends items, in their order.</summary>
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

    /// <summary>Sends the items that could wait.</summary>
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

    /// <summary>Sends the next message. One thread at a time does, so a message that ends at once does not deepen the stack.</summary>
    public void Execute() =>
        Pass.Together(this, static outbox => outbox.SendDue(), isFree: departure is Departure.AfterPass or Departure.OnPool);

    private bool MayLeave => _urgent > 0 && _messages < limits.UnderWay && _queue.Count >= Math.Min(_underWay, limits.ItemsPerMessage);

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

        // Threads that keep adding must not keep this pass from ending.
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
                _underWay -= message.Length;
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
            _underWay += count;
            return count == message.Length ? message : message[..count];
        }
    }
}
