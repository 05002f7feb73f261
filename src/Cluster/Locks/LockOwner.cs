using Cluster.Locks.Protocol;
using Cluster.Locks.Session;

namespace Cluster.Locks;

/// <summary>
/// Groups the locks that are acquired for one purpose, such as a request, a transfer or a job, so that deadlocks can be detected. The owner
/// holds every lock that the current async flow acquires between <see cref="Begin"/> and <see cref="Dispose"/>. When owners wait for each
/// other in a cycle, one of them gets a <see cref="DeadlockException"/> within a second.
/// </summary>
/// <remarks>
/// <para>An owner does one thing at a time: while one of its calls waits, all of its locks count as held until that call ends. Concurrent
/// flows that release their locks independently each need their own owner.</para>
/// <para>A lock acquired without an owner is never part of a cycle. Locks acquired by a transaction's code belong to the transaction, and
/// an owner that runs a transaction counts as waiting for it. Outside transactions, the owner does not flow with grain calls.</para>
/// <para>Each lock that an owner acquires costs a message: the process neither passes it among its callers nor keeps it as a sticky
/// lock.</para>
/// </remarks>
/// <example><code>
/// using var transfer = LockOwner.Begin("transfer 42");
/// await using var from = await cluster.Locks.AcquireAsync("accounts/1");
/// await using var to = await cluster.Locks.AcquireAsync("accounts/2"); // DeadlockException if another transfer holds 2 and waits for 1
/// </code></example>
public sealed class LockOwner : IDisposable
{
    private const int MaxNameLength = 200;
    private static readonly AsyncLocal<LockOwner?> Ambient = new();
    private static long _last;

    private readonly Dictionary<(LockSession Session, LockKey Key), UnpooledLock> _held = [];
    private readonly LockOwner? _outer;

    private LockOwner(long number, string? name, bool isReentrant)
    {
        Number = number;
        Name = name ?? $"owner {Number}";
        IsReentrant = isReentrant;
        _outer = Ambient.Value;
    }

    /// <summary>Gets the owner of the current async flow, or null if there is none.</summary>
    public static LockOwner? Current => Ambient.Value;

    /// <summary>Gets the name that appears in error messages and lock listings.</summary>
    public string Name { get; }

    /// <summary>Gets whether the owner can reacquire a lock that it already holds.</summary>
    /// <remarks>
    /// A reentrant acquisition succeeds immediately with the same token, and the lock is released with the last handle. An exclusive holder
    /// can also acquire the lock for reading. A non-reentrant owner that requests the lock again waits for itself and gets a
    /// <see cref="DeadlockException"/>. Semaphores grant additional permits in either case.
    /// </remarks>
    public bool IsReentrant { get; }

    /// <summary>Identifies the owner within this process; 0 if the owner is only a label.</summary>
    internal long Number { get; }

    /// <summary>Begins a new owner for the current async flow. It replaces any outer owner until it is disposed.</summary>
    /// <param name="name">The name of the owner, at most 200 characters. Defaults to a numbered name.</param>
    /// <param name="isReentrant">Whether the owner can reacquire a lock that it holds. See <see cref="IsReentrant"/>.</param>
    /// <exception cref="ArgumentException">The name is too long.</exception>
    public static LockOwner Begin(string? name = null, bool isReentrant = false)
    {
        return Ambient.Value = new LockOwner(Interlocked.Increment(ref _last), Checked(name), isReentrant);
    }

    /// <summary>
    /// Ends the owner. Later locks belong to the outer owner, if any. Locks that are already held stay held until their handles are
    /// disposed.
    /// </summary>
    public void Dispose()
    {
        if (Ambient.Value == this)
            Ambient.Value = _outer;
    }

    /// <inheritdoc/>
    public override string ToString() => Name;

    /// <summary>Creates an owner without making it <see cref="Current"/>.</summary>
    internal static LockOwner CreateDetached(string? name) => new(Interlocked.Increment(ref _last), name, isReentrant: false);

    /// <summary>Clears the ambient owner, so that a new flow does not inherit it.</summary>
    internal static void Leave() => Ambient.Value = null;

    /// <summary>Creates a display name for a claim that has no real owner.</summary>
    internal static LockOwner Labelled(string name) => new(0, Checked(name), isReentrant: false);

    internal UnpooledLock? Holding(LockSession session, LockKey key)
    {
        lock (_held)
            return _held.GetValueOrDefault((session, key));
    }

    internal void Took(LockSession session, LockKey key, UnpooledLock taken)
    {
        lock (_held)
            _held.TryAdd((session, key), taken);
    }

    internal void RemoveHeld(LockSession session, LockKey key, UnpooledLock left)
    {
        lock (_held)
        {
            if (_held.GetValueOrDefault((session, key)) == left)
                _held.Remove((session, key));
        }
    }

    internal static string? Checked(string? name) => name is { Length: > MaxNameLength }
        ? throw new ArgumentException(
            $"The name of an owner or candidate may have at most {MaxNameLength} characters; this one has {name.Length}.", nameof(name))
        : name;
}
