using System.Collections;

namespace Cluster.Locks;

/// <summary>A set of locks that are held together until the set is disposed.</summary>
public sealed class LockHandles : IReadOnlyList<LockHandle>, IAsyncDisposable, IDisposable
{
    private readonly List<LockHandle> _handles;
    private readonly Lazy<CancellationTokenSource> _lost;

    internal LockHandles(List<LockHandle> handles)
    {
        _handles = handles;
        _lost = new Lazy<CancellationTokenSource>(
            () => CancellationTokenSource.CreateLinkedTokenSource([.. _handles.Select(handle => handle.Lost)]));
    }

    /// <inheritdoc/>
    public int Count => _handles.Count;

    /// <summary>Gets whether all of the locks are currently held. See <see cref="LockHandle.IsHeld"/>.</summary>
    public bool IsHeld => _handles.TrueForAll(handle => handle.IsHeld);

    /// <summary>
    /// Gets a token that is canceled if any of the locks is lost before the set is disposed. See <see cref="LockHandle.Lost"/>.
    /// </summary>
    public CancellationToken Lost => _lost.Value.Token;

    /// <summary>Gets the lock at the specified index. Locks are in acquisition order, which is the ordinal order of their names.</summary>
    public LockHandle this[int index] => _handles[index];

    /// <summary>Gets the lock with the specified name.</summary>
    /// <exception cref="KeyNotFoundException">The set has no lock with that name.</exception>
    public LockHandle this[string name] =>
        _handles.Find(handle => handle.Name == name)
            ?? throw new KeyNotFoundException(
                $"{name} is not among the locks that were acquired together: {string.Join(", ", _handles.Select(handle => handle.Name))}.");

    /// <summary>Throws if any of the locks is not currently held.</summary>
    /// <exception cref="LeaseLostException">A lock was lost.</exception>
    public void ThrowIfLost() => _handles.ForEach(handle => handle.ThrowIfLost());

    /// <inheritdoc/>
    public IEnumerator<LockHandle> GetEnumerator() => _handles.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    /// <summary>Releases all of the locks, in reverse order of acquisition.</summary>
    public void Dispose()
    {
        for (var i = _handles.Count - 1; i >= 0; i--)
            _handles[i].Dispose();
        if (_lost.IsValueCreated)
            _lost.Value.Dispose();
    }

    /// <inheritdoc cref="Dispose"/>
    public ValueTask DisposeAsync()
    {
        Dispose();
        return ValueTask.CompletedTask;
    }
}
