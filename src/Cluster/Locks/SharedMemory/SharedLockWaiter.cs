namespace Cluster.Locks.SharedMemory;

/// <summary>A caller that waits for a lock in shared memory. Completes with a token, or with null if it is withdrawn.</summary>
internal sealed class SharedLockWaiter(SharedLock protocol, TimeProvider time)
    : TaskCompletionSource<long?>(TaskCreationOptions.RunContinuationsAsynchronously)
{
    /// <summary>How long a free lock is reserved for an earlier waiter, whose process may be paused.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromMilliseconds(100);

    private readonly int? _entry = protocol.Enqueue();
    private long? _freeSince;

    /// <summary>The holder's session as of the last check, or 0 if there was none.</summary>
    public long Holder { get; private set; }

    /// <summary>Checks the lock once, and acquires it if allowed. Returns true if the wait is over.</summary>
    public bool Poll()
    {
        try
        {
            return TryTake();
        }
        catch (IOException failure)
        {
            // This runs on the thread that serves all waiters, where an exception would end the process.
            Fail(failure);
            return true;
        }
    }

    public void GiveUp()
    {
        Leave();
        TrySetResult(null);
    }

    public void Fail(Exception why)
    {
        Leave();
        TrySetException(why);
    }

    private bool TryTake()
    {
        Holder = protocol.LivingHolder;
        if (Holder != 0)
        {
            _freeSince = null;
            return false;
        }

        _freeSince ??= time.GetTimestamp();
        if (_entry is { } entry && !protocol.IsFirst(entry) && time.GetElapsedTime(_freeSince.Value) < Grace)
            return false;
        if (protocol.TryTake() is not { } token)
            return false;
        Leave();
        return TrySetResult(token);
    }

    private void Leave()
    {
        if (_entry is { } entry)
            protocol.Leave(entry);
    }
}
