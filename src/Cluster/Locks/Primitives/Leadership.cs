namespace Cluster.Locks;

/// <summary>The leadership that a candidate has won. It lasts until the leader resigns, disposes this object or loses the lease.</summary>
public sealed class Leadership : IAsyncDisposable, IDisposable
{
    private readonly LockHandle _held;

    internal Leadership(string election, string candidate, LockHandle held)
    {
        Election = election;
        Candidate = candidate;
        _held = held;
    }

    /// <summary>Gets the name of the election.</summary>
    public string Election { get; }

    /// <summary>Gets the name under which the leader campaigned.</summary>
    public string Candidate { get; }

    /// <summary>
    /// Gets the term, a fencing token that is greater than that of every earlier leader. Pass it to resources that only the leader may
    /// change. It is the only protection against a leader that was replaced while it was paused.
    /// </summary>
    public long Term => _held.FencingToken;

    /// <summary>
    /// Gets whether this candidate is still the leader: it has neither resigned nor lost the leadership, and its lease has not expired.
    /// While clocks drift by less than 1%, this is true for at most one candidate.
    /// </summary>
    public bool IsLeader => _held.IsHeld;

    /// <summary>
    /// Gets a token that is canceled when the leadership is lost, because the lease was not renewed in time or the lock was broken. See
    /// <see cref="LockHandle.Lost"/>.
    /// </summary>
    public CancellationToken Lost => _held.Lost;

    /// <summary>Throws if this candidate is not currently the leader.</summary>
    /// <exception cref="LeaseLostException">The leadership was lost.</exception>
    /// <exception cref="ObjectDisposedException">The leader has resigned.</exception>
    public void ThrowIfLost() => _held.ThrowIfLost();

    /// <summary>Resigns the leadership. The next candidate takes over within milliseconds.</summary>
    public ValueTask ResignAsync() => _held.DisposeAsync();

    /// <inheritdoc cref="ResignAsync"/>
    public ValueTask DisposeAsync() => ResignAsync();

    /// <inheritdoc cref="ResignAsync"/>
    public void Dispose() => _held.Dispose();
}
