namespace Cluster.Locks.Local;

/// <summary>One caller's exclusive right within its process to acquire and hold the underlying lock.</summary>
internal sealed class LocalTurn(LocalTurns turns, string name, LocalTurns.Gate gate)
{
    private int _hasLeft;

    /// <summary>Admits the next caller. Idempotent.</summary>
    public void Leave()
    {
        if (Interlocked.Exchange(ref _hasLeft, 1) == 0)
            turns.Leave(name, gate);
    }
}
