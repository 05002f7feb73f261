namespace Cluster.Messaging;

/// <summary>
/// A unit of work on one thread, such as handling all frames of one read. Outgoing messages are buffered until the pass ends, and then
/// flushed together for each link. No lock may be held when a pass begins or ends.
/// </summary>
internal sealed class Pass
{
    private static readonly ExecutionContext NoContext = CaptureNoContext();

    [ThreadStatic]
    private static Pass? _ofThread;

    private readonly Queue<IThreadPoolWorkItem> _deferred = new();
    private readonly Queue<IThreadPoolWorkItem> _begun = new();
    private readonly Queue<Link> _links = new();
    private bool _isOpen;

    /// <summary>
    /// Whether the thread is outside any grain or UI context. Such a context could be blocked or gone when a response arrives.
    /// </summary>
    public static bool IsThreadPlain => SynchronizationContext.Current is null && TaskScheduler.Current == TaskScheduler.Default;

    /// <summary>Runs work on the thread pool, after the current pass. The work may run user code.</summary>
    public static void Begin(IThreadPoolWorkItem work)
    {
        if (_ofThread is { _isOpen: true } pass)
            pass._begun.Enqueue(work);
        else
            ThreadPool.UnsafeQueueUserWorkItem(work, preferLocal: false);
    }

    /// <summary>
    /// Runs work on this thread at the end of the current pass, or on the thread pool if there is no pass. The work must not block, throw
    /// or run user code.
    /// </summary>
    public static void Defer(IThreadPoolWorkItem work)
    {
        if (_ofThread is { _isOpen: true } pass && IsThreadPlain)
            pass._deferred.Enqueue(work);
        else
            Begin(work);
    }

    /// <summary>Runs work on this thread without the caller's context, which may hold a transaction or a trace.</summary>
    public static void RunDetached(IThreadPoolWorkItem work) =>
        ExecutionContext.Run(NoContext, static work => ((IThreadPoolWorkItem)work!).Execute(), work);

    /// <summary>Defers a link's flush until the pass ends. Returns false if there is no pass.</summary>
    public static bool TryHold(Link link)
    {
        if (_ofThread is not { _isOpen: true } pass)
            return false;
        if (!pass._links.Contains(link))
            pass._links.Enqueue(link);
        return true;
    }

    /// <summary>Runs an action as a pass, or as part of the current one.</summary>
    /// <param name="state">The action's argument.</param>
    /// <param name="action">The action, which must not block.</param>
    /// <param name="isFree">
    /// Whether this is a pool thread with nothing else to do. Then it also runs the work of <see cref="Begin"/>.
    /// </param>
    public static void Together<T>(T state, Action<T> action, bool isFree)
    {
        var pass = _ofThread ??= new Pass();
        if (pass._isOpen)
        {
            action(state);
            return;
        }

        pass._isOpen = true;
        try
        {
            action(state);
            while (pass._deferred.TryDequeue(out var work) || (isFree && pass._begun.TryDequeue(out work)))
                RunDetached(work);
        }
        finally
        {
            pass._isOpen = false;
            while (pass._deferred.TryDequeue(out var work) || pass._begun.TryDequeue(out work))
                ThreadPool.UnsafeQueueUserWorkItem(work, preferLocal: false);
            while (pass._links.TryDequeue(out var link))
                link.Send();
        }
    }

    // .NET does not expose the empty execution context.
    private static ExecutionContext CaptureNoContext()
    {
        ExecutionContext? context = null;
        var thread = new Thread(() => context = ExecutionContext.Capture());
        thread.UnsafeStart();
        thread.Join();
        return context!;
    }
}
