namespace Cluster.Locks.FileSystem;

/// <summary>
/// A request for a lock, as a state machine over files and a monotonic clock. Only <see cref="ILockFolder.TryReplace"/> decides which
/// process gets the lock. Time only decides when another process's grant may be revoked.
/// </summary>
/// <param name="folder">The lock's folder.</param>
/// <param name="owner">Creates this process's owner record.</param>
/// <param name="lease">How long a grant lasts without renewal.</param>
/// <param name="now">This process's monotonic clock. It is reread at every step, because any step may be slow.</param>
/// <param name="isSurelyDead">Whether an owner's process is known to have exited.</param>
internal sealed class FileLockClaim(
    ILockFolder folder, Func<FileLockOwner> owner, TimeSpan lease, Func<TimeSpan> now, Func<FileLockOwner, bool> isSurelyDead)
{
    private (FileLockState State, string? Owner)? _seen;
    private TimeSpan _seenSince;

    /// <summary>
    /// How long an owner must show no heartbeat before its lease counts as expired. The margin covers two clocks that each drift by 1%.
    /// </summary>
    public static TimeSpan ExpiryTimeout(TimeSpan lease) => lease * 1.03;

    /// <summary>Tries once. Call it repeatedly: an expired lease is detected by comparing attempts.</summary>
    public FileLockGrant? Try()
    {
        var asked = now();
        var state = folder.ReadState();
        if (state.IsHeld && !MayEnd(state, asked))
            return null;

        var began = now();
        var mine = state.Taken(lease);
        if (!folder.TryReplace(state, mine))
            return null; // another process won the race
        folder.WriteOwner(mine.Token, owner());
        folder.DeleteOwnerFiles(mine.Token - 1);
        var grant = new FileLockGrant(folder, mine, began + lease, now);
        if (grant.IsHeld)
            return grant;

        // Acquiring took longer than the lease, so another process may have revoked the grant or be about to.
        grant.Release();
        return null;
    }

    /// <summary>
    /// Whether the holder is known to be dead, or has shown no heartbeat for longer than its lease. Only the local monotonic clock is used.
    /// The interval runs from the end of the first read of the unchanged state to the start of this one (<paramref name="asked"/>).
    /// </summary>
    private bool MayEnd(FileLockState state, TimeSpan asked)
    {
        var text = folder.ReadOwner(state.Token);
        if (_seen == (state, text))
            return asked - _seenSince > ExpiryTimeout(state.Lease!.Value);

        _seen = (state, text);
        _seenSince = now();
        return text is not null && FileLockOwner.TryRead(text) is { } known && isSurelyDead(known);
    }
}
