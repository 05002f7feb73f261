namespace Cluster.Messaging;

/// <summary>
/// Runs a timer or thread pool callback that may send messages. Orleans resolves services for each grain reference, and throws once the
/// host is disposed. Unhandled, that exception would crash the process, which may contain other hosts, as in tests.
/// </summary>
internal static class HostWork
{
    public static void Run(Action work) => Run(work, static work => work());

    public static void Queue<T>(T state, Action<T> work) =>
        ThreadPool.UnsafeQueueUserWorkItem(static item => Run(item.state, item.work), (state, work), preferLocal: false);

    public static void Run<T>(T state, Action<T> work)
    {
        try
        {
            work(state);
        }
        catch (ObjectDisposedException end) when (end.ObjectName == nameof(IServiceProvider))
        {
            // The host is disposed, so its messages are lost. Every protocol tolerates message loss.
        }
    }
}
