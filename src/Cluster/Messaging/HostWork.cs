namespace Cluster.Messaging;

/// <summary>
/// Runs the callback of a timer or of the thread pool that may send messages. Orleans resolves services for each grain reference, and
/// throws once the host is disposed. On such a thread that would end the process, which may have other hosts, as a test run has.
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
            // The host has ended, so its messages are lost. Every protocol allows for that.
        }
    }
}
