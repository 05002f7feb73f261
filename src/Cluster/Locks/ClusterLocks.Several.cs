using Cluster.Locks.Session;

namespace Cluster.Locks;

/// <summary>Can also acquire several locks in one call.</summary>
public sealed partial class ClusterLocks
{
    /// <summary>
    /// Acquires an exclusive lock for each name, one at a time, in ordinal order of the names. A duplicate name is locked once.
    /// </summary>
    /// <remarks>
    /// All callers of this method take their locks in the same order, so they cannot deadlock with each other. They can still deadlock over
    /// locks that they already hold or take with other methods; use a <see cref="LockOwner"/> to detect that.
    /// </remarks>
    /// <exception cref="ArgumentException">No name was given, or a name is empty or too long.</exception>
    /// <exception cref="TimeoutException">
    /// Not all locks were granted within <paramref name="timeout"/>. None is held, and all requests are withdrawn.
    /// </exception>
    /// <exception cref="OperationCanceledException">The call was canceled. No lock is held, and all requests are withdrawn.</exception>
    public async ValueTask<LockHandles> AcquireAllAsync(
        IEnumerable<string> names, TimeSpan? timeout = null, CancellationToken cancellationToken = default)
    {
        string[] ordered = InOrder(names);
        return await TryAcquireAllAsync(ordered, timeout ?? Timeout.InfiniteTimeSpan, cancellationToken).ConfigureAwait(false)
            ?? throw new TimeoutException(
                $"The locks {string.Join(", ", ordered)} were not all granted within {timeout}. "
                + $"None is held, and the requests are withdrawn.");
    }

    /// <summary>
    /// Acquires locks like <see cref="AcquireAllAsync"/>, but returns null and holds none if they are not all granted within
    /// <paramref name="timeout"/>. The default timeout, zero, tries once.
    /// </summary>
    public async ValueTask<LockHandles?> TryAcquireAllAsync(
        IEnumerable<string> names, TimeSpan timeout = default, CancellationToken cancellationToken = default)
    {
        var taken = await TakeInOrderAsync(InOrder(names), timeout, cancellationToken).ConfigureAwait(false);
        return taken.Count > 0 ? new LockHandles(taken) : null;
    }

    /// <summary>Acquires all of the locks, or returns an empty list and holds none.</summary>
    private async Task<List<LockHandle>> TakeInOrderAsync(string[] names, TimeSpan timeout, CancellationToken cancellationToken)
    {
        LockSession.CheckTimeout(timeout);
        var taken = new List<LockHandle>(names.Length);
        var end = _session.Now + timeout;
        try
        {
            foreach (var name in names)
            {
                var left = timeout == Timeout.InfiniteTimeSpan || timeout == TimeSpan.Zero ? timeout : end - _session.Now;
                if (left < TimeSpan.Zero && timeout != Timeout.InfiniteTimeSpan)
                    left = TimeSpan.Zero;
                if (await TryAcquireAsync(name, left, cancellationToken).ConfigureAwait(false) is not { } handle)
                    break;
                taken.Add(handle);
            }
        }
        finally
        {
            if (taken.Count < names.Length)
            {
                taken.ForEach(handle => handle.Dispose());
                taken.Clear();
            }
        }

        return taken;
    }

    private static string[] InOrder(IEnumerable<string> names)
    {
        ArgumentNullException.ThrowIfNull(names);
        string[] ordered = [.. names.Select(Checked).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)];
        return ordered.Length > 0 ? ordered : throw new ArgumentException("Name at least one lock.", nameof(names));
    }
}
