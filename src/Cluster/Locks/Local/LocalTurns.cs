namespace Cluster.Locks.Local;

/// <summary>
/// Queues a process's callers in FIFO order, so that only one at a time requests each underlying lock. Unused names take no memory.
/// </summary>
internal sealed class LocalTurns
{
    private readonly Dictionary<string, Gate> _gates = [];

    /// <summary>Waits for the caller's turn. Returns null if the deadline passes first.</summary>
    public async ValueTask<LocalTurn?> TryEnterAsync(string name, Deadline deadline, CancellationToken cancellationToken)
    {
        Gate? gate;
        lock (_gates)
        {
            if (!_gates.TryGetValue(name, out gate))
                _gates.Add(name, gate = new Gate());
            gate.Users++;
        }

        var entered = false;
        try
        {
            entered = await gate.WaitAsync(deadline.Left, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            if (!entered)
                Forget(name, gate);
        }

        return entered ? new LocalTurn(this, name, gate) : null;
    }

    internal void Leave(string name, Gate gate)
    {
        gate.Release();
        Forget(name, gate);
    }

    private void Forget(string name, Gate gate)
    {
        lock (_gates)
        {
            if (--gate.Users > 0)
                return;
            _gates.Remove(name);
        }

        gate.Dispose();
    }

    /// <summary>Relies on the semaphore serving asynchronous waiters in FIFO order.</summary>
    internal sealed class Gate() : SemaphoreSlim(1, 1)
    {
        public int Users { get; set; }
    }
}
