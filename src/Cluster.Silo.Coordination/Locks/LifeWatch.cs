using Cluster.Locks;
using Cluster.Locks.Protocol;
using Cluster.Locks.Session;
using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Locks;

/// <summary>
/// Notifies grains when the holder of a liveness lock is gone, by queuing for that lock. A crash is detected when the lease expires, and a
/// graceful exit immediately, so the cluster needs no second keep-alive mechanism.
/// </summary>
internal sealed class LifeWatch(LockSession session, ILogger<LifeWatch> logger)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Calls <paramref name="gone"/> once the lock is free, and retries until the call succeeds. Dispose the result to stop watching.
    /// </summary>
    public IDisposable Watch(string lifeLock, Func<Task> gone)
    {
        var end = new CancellationTokenSource();
        _ = Task.Run(() => WatchAsync(lifeLock, gone, end.Token), CancellationToken.None); // the session must run off the grain scheduler
        return new End(end);
    }

    private async Task WatchAsync(string lifeLock, Func<Task> gone, CancellationToken end)
    {
        try
        {
            using (await session.ClaimAsync(new LockTerms(lifeLock, LockMode.Exclusive), "barrier", Timeout.InfiniteTimeSpan, end))
            {
                while (!await NotifyAsync(lifeLock, gone))
                    await Task.Delay(RetryDelay, session.Time, end);
            }
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            // The watch was disposed.
        }
    }

    private async Task<bool> NotifyAsync(string lifeLock, Func<Task> gone)
    {
        try
        {
            await gone();
            return true;
        }
        catch (Exception e)
        {
            logger.NotTold(e, lifeLock);
            return false;
        }
    }

    private sealed class End(CancellationTokenSource source) : IDisposable
    {
        public void Dispose()
        {
            source.Cancel();
            source.Dispose();
        }
    }
}
