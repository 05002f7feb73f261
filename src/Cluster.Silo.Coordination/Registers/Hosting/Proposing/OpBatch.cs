using Cluster.Messaging;

namespace Cluster.Silo.Registers.Hosting;

/// <summary>Operations that share one response. Wakes the caller once when all have completed, instead of once for each.</summary>
internal sealed class OpBatch : IThreadPoolWorkItem
{
    private readonly TaskCompletionSource _done = new();
    private int _left = 1;

    /// <summary>Completes when all operations have completed and <see cref="Close"/> has been called.</summary>
    public Task Done => _done.Task;

    public void Add(Task task)
    {
        if (task.IsCompleted)
            return;
        Expect();
        _ = task.ContinueWith(
            static (_, batch) => ((OpBatch)batch!).Signal(), this, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default);
    }

    public void Add(LocalOp op)
    {
        Expect();
        op.SignalTo(this);
    }

    /// <summary>Marks the end of additions.</summary>
    public void Close()
    {
        if (Interlocked.Decrement(ref _left) == 0)
            Execute();
    }

    /// <summary>Counts one completion. The caller may hold a lock, so the response is deferred until its pass ends.</summary>
    public void Signal()
    {
        if (Interlocked.Decrement(ref _left) == 0)
            Pass.Defer(this);
    }

    public void Execute() => _done.SetResult();

    private void Expect() => Interlocked.Increment(ref _left);
}
