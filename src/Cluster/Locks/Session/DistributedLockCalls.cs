namespace Cluster.Locks;

/// <summary>Adapts the DistributedLock interfaces to this library's asynchronous methods.</summary>
internal static class DistributedLockCalls
{
    /// <summary>Makes the call, and wraps a deadlock exception in the type that DistributedLock callers expect.</summary>
    public static async ValueTask<T> AskAsync<T>(Func<ValueTask<T>> call)
    {
        try
        {
            return await call().ConfigureAwait(false);
        }
        catch (DeadlockException deadlock)
        {
            throw new Medallion.Threading.DeadlockException(deadlock.Message, deadlock);
        }
    }

    /// <summary>The blocking version of <see cref="AskAsync"/>.</summary>
    public static T Ask<T>(Func<ValueTask<T>> call) => Wait(() => AskAsync(call));

    /// <summary>Makes a call and blocks until it completes.</summary>
    /// <remarks>
    /// Under a synchronization context or custom scheduler, as in a UI or a grain, the call runs on the thread pool. Otherwise any await
    /// without <c>ConfigureAwait(false)</c>, here or in another library, would deadlock on the blocked thread.
    /// </remarks>
    public static T Wait<T>(Func<ValueTask<T>> call) =>
        (SynchronizationContext.Current is null && TaskScheduler.Current == TaskScheduler.Default
            ? call().AsTask()
            : Task.Run(() => call().AsTask()))
            .GetAwaiter().GetResult();
}
