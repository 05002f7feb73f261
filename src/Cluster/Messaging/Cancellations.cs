using Microsoft.Extensions.Logging;

namespace Cluster.Messaging;

/// <summary>
/// Cancels tokens that users' code can register callbacks on. A plain <see cref="CancellationTokenSource"/> rethrows their exceptions,
/// which on a timer or on the thread pool ends the process.
/// </summary>
internal static partial class Cancellations
{
    /// <summary>Cancels on the thread pool, so that no callback runs under the caller's locks.</summary>
    public static void Queue(CancellationTokenSource source, ILogger logger) =>
        ThreadPool.UnsafeQueueUserWorkItem(static item => Cancel(item.source, item.logger), (source, logger), preferLocal: false);

    /// <summary>Cancels after a delay, unless the returned timer is disposed first.</summary>
    public static ITimer After(TimeSpan delay, CancellationTokenSource source, TimeProvider time, ILogger logger) =>
        time.CreateTimer(_ => Cancel(source, logger), null, delay, Timeout.InfiniteTimeSpan);

    private static void Cancel(CancellationTokenSource source, ILogger logger)
    {
        try
        {
            source.Cancel();
        }
        catch (AggregateException failures)
        {
            LogCallbackFailed(logger, failures);
        }
        catch (ObjectDisposedException)
        {
            // The work ended just as its timer fired.
        }
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "A callback on a cancellation token threw an exception. The other callbacks have run")]
    private static partial void LogCallbackFailed(ILogger logger, Exception failure);
}
