namespace Cluster.Locks.FileSystem;

/// <summary>
/// The holder's view of a lock. The lease expires by the holder's clock. A renewal that completes after expiry does not revive it, because
/// another process may already have timed the holder out.
/// </summary>
internal sealed class FileLockGrant(ILockFolder folder, FileLockState state, TimeSpan heldUntil, Func<TimeSpan> now)
{
    private readonly Lock _gate = new();
    private TimeSpan _heldUntil = heldUntil;
    private long _beats;
    private bool _hasEnded;

    public long Token => state.Token;

    /// <summary>When the lease expires, by the holder's monotonic clock.</summary>
    public TimeSpan HeldUntil
    {
        get
        {
            lock (_gate)
                return _heldUntil;
        }
    }

    public bool IsHeld
    {
        get
        {
            lock (_gate)
                return !_hasEnded && now() < _heldUntil;
        }
    }

    /// <summary>Writes a heartbeat. Returns false if the lock is lost, which is permanent.</summary>
    public bool Renew()
    {
        // Measure the new lease from before the heartbeat, since no other process can have seen it earlier.
        var began = now();
        var isMine = IsHeld && folder.Beat(Token, ++_beats) && folder.ReadState() == state;
        lock (_gate)
        {
            if (!isMine || now() >= _heldUntil)
                _hasEnded = true;
            else
                _heldUntil = began + state.Lease!.Value;
            return !_hasEnded;
        }
    }

    /// <summary>Releases the lock. Returns false if another process had already taken it over.</summary>
    public bool Release()
    {
        lock (_gate)
            _hasEnded = true;
        if (!folder.TryReplace(state, state.Released()))
            return false;
        folder.DeleteOwnerFiles(Token);
        return true;
    }
}
