namespace Cluster.Benchmarks.Locks;

/// <summary>One lock service.</summary>
internal interface ILockContender
{
    string Name { get; }

    /// <summary>The processor time that the servers have used so far, or null if it is not measured.</summary>
    TimeSpan? ServerTime => null;

    /// <summary>Acquires a lock. Disposing the result releases it.</summary>
    /// <param name="caller">The caller's zero-based index, for services whose holder identities are expensive to create.</param>
    /// <param name="name">The lock's name.</param>
    ValueTask<IAsyncDisposable> AcquireAsync(int caller, string name);
}
