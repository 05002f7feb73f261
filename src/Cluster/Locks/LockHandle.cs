using System.Diagnostics.CodeAnalysis;
using Cluster.Locks.Protocol;
using Cluster.Locks.Session;
using Cluster.Messaging;
using Medallion.Threading;

namespace Cluster.Locks;

/// <summary>
/// A handle to a held lock. The lease renews automatically until the handle is disposed or the lock is lost. Thread-safe.
/// </summary>
/// <remarks>
/// <para>Under any failure, <see cref="FencingToken"/> is greater than the token of every earlier exclusive grant of this name. A replaced
/// holder can therefore never change a resource that rejects tokens older than the newest it has seen.</para>
/// <para>While clocks drift by less than 1% and <see cref="IsHeld"/> is true, no other client holds the lock in a conflicting mode.
/// However, a process can be paused, and lose the lock, between checking <see cref="IsHeld"/> and acting on it.</para>
/// </remarks>
[SuppressMessage(
    "Design", "CA1063:Implement IDisposable correctly", Justification = "There is no finalizer, and the only derived type is here.")]
[SuppressMessage(
    "Usage",
    "CA1816:Dispose methods should call SuppressFinalize",
    Justification = "There is no finalizer, and the only derived type is here.")]
public class LockHandle : IFencedLockHandle
{
    private readonly IClaimManager _owner;
    private LockHold? _hold;
    private CancellationTokenSource? _lost;
    private string? _whyLost;
    private int _isReleased;
    private long _token;

    internal LockHandle(ClientShard shard, IClaimManager owner, string name, LockMode mode, long token)
    {
        Shard = shard;
        _owner = owner;
        _token = token;
        Name = name;
        Mode = mode;
    }

    private protected ClientShard Shard { get; }

    /// <summary>Gets the name of the lock.</summary>
    public string Name { get; }

    /// <summary>Gets the mode in which the lock is held.</summary>
    public LockMode Mode { get; private set; }

    /// <summary>
    /// Gets the fencing token, which is greater than that of every earlier exclusive grant of this name, across all crashes. Pass it to the
    /// resource that the lock guards.
    /// </summary>
    /// <remarks>
    /// Concurrent readers may share a token. An upgrade issues a new one. Semaphore permits also have increasing tokens, but a resource
    /// cannot use them to determine which clients still hold a permit.
    /// </remarks>
    public long FencingToken => Volatile.Read(ref _token);

    /// <summary>Gets the time at which the lease expires unless it is renewed, in UTC by this process's clock.</summary>
    public DateTimeOffset LeaseExpiry
    {
        get
        {
            var session = Shard.Session;
            return session.Time.GetUtcNow() + (Shard.Link.HeldUntil - session.Now);
        }
    }

    /// <summary>
    /// Gets whether the lock is still held: it is neither released nor lost, and its lease has not expired. Time during which the machine
    /// is suspended counts against the lease.
    /// </summary>
    public bool IsHeld =>
        Volatile.Read(ref _isReleased) == 0 && Volatile.Read(ref _whyLost) is null && Shard.Session.Now < Shard.Link.HeldUntil;

    /// <summary>
    /// Gets a token that is canceled if the lock is lost before the handle is disposed, because the lease was not renewed in time or the
    /// lock was broken. When the lease expires, the token is canceled before another client can get the lock, unless this process or its
    /// machine is paused at that moment.
    /// </summary>
    public CancellationToken Lost
    {
        get
        {
            if (Volatile.Read(ref _lost) is { } existing)
                return existing.Token;
            var made = new CancellationTokenSource();
            if (Interlocked.CompareExchange(ref _lost, made, null) is { } other)
                return other.Token;
            if (Volatile.Read(ref _whyLost) is not null)
                made.Cancel();
            return made.Token;
        }
    }

    /// <inheritdoc cref="Lost"/>
    public CancellationToken HandleLostToken => Lost;

    DateTimeOffset? IFencedLockHandle.LeaseExpiry => LeaseExpiry;

    /// <summary>Throws if the lock is not currently held.</summary>
    /// <exception cref="LeaseLostException">The lock was lost.</exception>
    /// <exception cref="ObjectDisposedException">The handle was disposed.</exception>
    public void ThrowIfLost()
    {
        ObjectDisposedException.ThrowIf(Volatile.Read(ref _isReleased) != 0, this);
        if (!IsHeld)
        {
            throw new LeaseLostException(
                $"The lock {Name} with token {FencingToken} is no longer held. {Volatile.Read(ref _whyLost) ?? "Its lease has expired."}");
        }
    }

    /// <summary>
    /// Releases the lock without waiting for the cluster. The release is sent with the next message, within milliseconds, or immediately if
    /// the lock is known to have a waiter.
    /// </summary>
    public ValueTask DisposeAsync()
    {
        Dispose();
        return ValueTask.CompletedTask;
    }

    /// <inheritdoc cref="DisposeAsync"/>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref _isReleased, 1) != 0)
            return;
        Interlocked.Exchange(ref _hold, null)?.End(this, "released");
        using (Shard.Enter())
            _owner.Release(this, Shard.Session.Now);
    }

    internal void Observe(LockHold hold)
    {
        Volatile.Write(ref _hold, hold);

        // The lock may have been lost before the hold was attached.
        if (Volatile.Read(ref _whyLost) is not null)
            Interlocked.Exchange(ref _hold, null)?.End(this, "expired");
    }

    internal void Upgraded(long token)
    {
        Mode = LockMode.Exclusive;
        Volatile.Write(ref _token, token);
    }

    internal void MarkLost(LockReason reason, string? detail)
    {
        Shard.Session.Logger.Lost(Name, reason.ToString(), detail);
        LockTelemetry.Lost(reason);
        Volatile.Write(ref _whyLost, reason == LockReason.Broken ? $"It was forced open: {detail}" : "Its lease has expired.");

        // Telemetry listeners and user callbacks must not run inside the session.
        if (Interlocked.Exchange(ref _hold, null) is { } hold)
            ThreadPool.UnsafeQueueUserWorkItem(ended => ended.End(this, LockTelemetry.Reason(reason)), hold, preferLocal: false);
        if (Volatile.Read(ref _lost) is { } lost)
            Cancellations.Queue(lost, Shard.Session.Logger);
    }
}
