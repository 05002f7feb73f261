namespace Cluster.Locks.SharedMemory;

/// <summary>
/// Serves all of a process's waiters with one thread, which sleeps on the session's futex (its bell). The thread is woken when an awaited
/// lock is released, or when the kernel reports that the holder has died. It also polls, in case a process was paused between releasing a
/// lock and waking the waiters.
/// </summary>
internal sealed class SharedLockWaiters(SharedMemorySession session, TimeProvider time) : IDisposable
{
    private const int WatcherStack = 128 * 1024;
    private static readonly TimeSpan FastPollInterval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan IdleInterval = TimeSpan.FromHours(1);

    private readonly HashSet<SharedLockWaiter> _waiters = [];
    private readonly Dictionary<long, bool> _holders = [];
    private readonly Lock _gate = new();
    private Thread? _thread;
    private bool _isDisposed;

    public SharedLockWaiter Add(SharedLock protocol)
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, typeof(SharedMemoryLocks));
            var waiter = new SharedLockWaiter(protocol, time);
            _waiters.Add(waiter);
            if (_thread is null)
            {
                _thread = new Thread(Serve) { IsBackground = true, Name = "Cluster locks in shared memory" };
                _thread.Start();
            }

            session.Wake(session.Number);
            return waiter;
        }
    }

    /// <summary>Withdraws a waiter that is still waiting. Wakes the others, because it may have been first in the queue.</summary>
    public void GiveUp(SharedLockWaiter waiter, SharedLock protocol)
    {
        lock (_gate)
        {
            if (_waiters.Remove(waiter))
                waiter.GiveUp();
        }

        WakeFor(protocol);
    }

    /// <summary>Wakes all waiters of a lock. The first acquires it, and the others start watching the new holder.</summary>
    public void WakeFor(SharedLock protocol)
    {
        foreach (var (waiting, _) in protocol.Waiting())
            Wake(waiting);
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            foreach (var waiter in _waiters)
                waiter.Fail(new ObjectDisposedException(nameof(SharedMemoryLocks)));
            _waiters.Clear();
            session.Wake(session.Number);
        }

        _thread?.Join();
    }

    private void Wake(long other)
    {
        lock (_gate)
        {
            if (!_isDisposed)
                session.Wake(other);
        }
    }

    private void Serve()
    {
        while (true)
        {
            // Read the counter before checking the locks, so that no wake-up is lost.
            var rung = session.ReadWakeCount();
            TimeSpan sleep;
            lock (_gate)
            {
                if (_isDisposed)
                    return;
                sleep = Poll();
            }

            session.Sleep(rung, sleep);
        }
    }

    /// <summary>Checks all awaited locks, and returns the maximum time to sleep.</summary>
    private TimeSpan Poll()
    {
        _waiters.RemoveWhere(waiter => waiter.Poll());
        if (_waiters.Count == 0)
            return IdleInterval;
        if (_waiters.Any(waiter => waiter.Holder == 0))
            return FastPollInterval;

        // Start a thread that waits for a holder's death only when the holder is seen a second time. Most release before then.
        var isNew = false;
        foreach (var holder in _waiters.Select(waiter => waiter.Holder).Distinct())
        {
            if (_holders.TryAdd(holder, false))
            {
                isNew = true;
            }
            else if (!_holders[holder])
            {
                _holders[holder] = true;
                new Thread(() => Watch(holder), WatcherStack) { IsBackground = true, Name = $"Cluster locks: watch of session {holder}" }
                    .Start();
            }
        }

        return isNew ? FastPollInterval : PollInterval;
    }

    private void Watch(long holder)
    {
        try
        {
            session.WaitForDeath(holder);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return; // the folder is gone; fall back to polling
        }

        lock (_gate)
            _holders.Remove(holder);
        Wake(session.Number);
    }
}
