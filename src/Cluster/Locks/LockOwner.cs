using Cluster.Locks.Protocol;
using Cluster.Locks.Session;

namespace Cluster.Locks;

/// <summary>
/// Names the owner of several locks that are taken for one purpose, such as a request, a transfer or a job, so that deadlocks are found. It owns what this flow of calls, and all that it awaits, acquires
/// between <see cref="Begin"/> and <see cref="Dispose"/>. When owners wait for each other in a cycle, one of them gets a <see cref="DeadlockException"/> within a second.
/// </summary>
/// <remarks>
/// <para>An owner does one thing at a time: while one of its calls waits, all its locks count as held until that call ends. Flows that run side by side and release independently each need an owner of their own.</para>
/// <para>Locks taken without an owner are in no cycle. Those that a transaction's code takes belong to the transaction, and a transaction that an owner runs is part of the owner's waiting.
/// Outside of transactions an owner does not go along with a call to a grain.</para>
/// <para>Each lock of an owner costs a message: the process neither passes it on among its callers nor keeps it when it is sticky.</para>
/// </remarks>
/// <example><code>
/// using var transfer = LockOwner.Begin("transfer 42");
/// await using var from = await cluster.Locks.AcquireAsync("accounts/1");
/// await using var to = await cluster.Locks.AcquireAsync("accounts/2"); // DeadlockException when another transfer holds 2 and waits for 1
/// </code></example>
public sealed class LockOwner : IDisposable
{
    private const int LongestName = 200;
    private static readonly AsyncLocal<LockOwner?> Ambient = new();
    private static long _last;

    private readonly Dictionary<(LockSession Session, LockKey Key), OwnLock> _held = [];
    private readonly LockOwner? _outer;

    private LockOwner(long number, string? name, bool isReentrant)
    {
        Number = number;
        Name = name ?? $"owner {Number}";
        IsReentrant = isReentrant;
        _outer = Ambient.Value;
    }

    /// <summary>The owner that locks are acquired for in this flow of calls, or null.</summary>
    public static LockOwner? Current => Ambient.Value;

    /// <summary>The name that errors and lists of locks show.</summary>
    public string Name { get; }

    /// <summary>
    /// Whether the owner can acquire a lock again that it holds: at once, with the same token, and released with the last handle. An exclusive holder can also acquire the lock for reading.
    /// Without this, an owner that asks again waits for itself and gets a <see cref="DeadlockException"/>. Semaphores give further permits either way.
    /// </summary>
    public bool IsReentrant { get; }

    /// <summary>Tells owners of this process apart; 0 for one that is only a label.</summary>
    internal long Number { get; }

    /// <summary>Begins a new owner. Within another owner it takes that one's place until it is disposed.</summary>
    /// <param name="name">At most 200 characters; by default a number.</param>
    /// <param name="isReentrant">See <see cref="IsReentrant"/>.</param>
    /// <exception cref="ArgumentException">The name is too long.</exception>
    public static LockOwner Begin(string? name = null, bool isReentrant = false)
    {
        return Ambient.Value = new LockOwner(Interlocked.Increment(ref _last), Checked(name), isReentrant);
    }

    /// <summary>Ends the owner: later locks belong to the outer owner, if there is one. Locks already held stay held until their handles are disposed.</summary>
    public void Dispose()
    {
        if (Ambient.Value == this)
            Ambient.Value = _outer;
    }

    /// <inheritdoc/>
    public override string ToString() => Name;

    /// <summary>An owner that is nobody's <see cref="Current"/>.</summary>
    internal static LockOwner Apart(string? name) => new(Interlocked.Increment(ref _last), name, isReentrant: false);

    /// <summary>A flow that begins here is no owner's, whatever flow its thread came from.</summary>
    internal static void Leave() => Ambient.Value = null;

    /// <summary>A name for people to see beside a claim that is on its own.</summary>
    internal static LockOwner Labelled(string name) => new(0, Checked(name), isReentrant: false);

    internal OwnLock? Holding(LockSession session, LockKey key)
    {
        lock (_held)
            return _held.GetValueOrDefault((session, key));
    }

    internal void Took(LockSession session, LockKey key, OwnLock taken)
    {
        lock (_held)
            _held.TryAdd((session, key), taken);
    }

    internal void LetGo(LockSession session, LockKey key, OwnLock left)
    {
        lock (_held)
        {
            if (_held.GetValueOrDefault((session, key)) == left)
                _held.Remove((session, key));
        }
    }

    internal static string? Checked(string? name) => name is { Length: > LongestName }
        ? throw new ArgumentException($"The name of an owner or candidate may have at most {LongestName} characters; this one has {name.Length}.", nameof(name))
        : name;
}
