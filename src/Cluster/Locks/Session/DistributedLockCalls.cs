namespace Cluster.Locks;

/// <summary>How calls through the interfaces of DistributedLock become calls of this library's asynchronous methods.</summary>
internal static class DistributedLockCalls
{
    /// <summary>
    /// Makes the call for a program that knows only DistributedLock: a deadlock is reported by the exception of that library, with this
    /// one's inside.
    /// </summary>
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

    /// <summary>As <see cref="AskAsync"/>, and blocks the thread until the call has ended.</summary>
    public static T Ask<T>(Func<ValueTask<T>> call) => Wait(() => AskAsync(call));

    /// <summary>Makes a call and blocks the thread until it has ended.</summary>
    /// <remarks>
    /// Where code is sent back to the thread that it began on, by a user interface or within a grain, the call runs on the thread pool: on
    /// this thread, whatever it begins and does not await with <c>ConfigureAwait(false)</c>, here or in another library, would wait for the
    /// thread that waits for it.
    /// </remarks>
    public static T Wait<T>(Func<ValueTask<T>> call) =>
        (SynchronizationContext.Current is null && TaskScheduler.Current == TaskScheduler.Default
            ? call().AsTask()
            : Task.Run(() => call().AsTask()))
            .GetAwaiter().GetResult();
}
