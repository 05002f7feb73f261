using Cluster.Messaging;

namespace Cluster.Silo.Registers.Hosting;

/// <summary>
/// Operations that are answered together: one wake-up when all have ended, where a continuation for each would be one each.
/// </summary>
internal sealed class OpBatch : IThreadPoolWorkItem
{
    private readonly TaskCompletionSource _done = new();
    private int _left = 1;

    /// <summary>Ends when all operations have ended; only after <see cref="Close"/>.</summary>
    public Task Done => _done.Task;

    /// <summary>Waits for a task, too.</summary>
    public void Add(Task task)
    {
        if (task.IsCompleted)
            return;
        Expect();
        _ = task.ContinueWith(
            static (_, batch) => ((OpBatch)batch!).Signal(), this, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default);
    }

    /// <summary>Waits for an operation, too.</summary>
    public void Add(LocalOp op)
    {
        Expect();
        op.SignalTo(this);
    }

    /// <summary>No more will be added.</summary>
    public void Close()
    {
        if (Interlocked.Decrement(ref _left) == 0)
            Execute();
    }

    /// <summary>One has ended. The caller may hold a lock, so the answer is made after its pass.</summary>
    public void Signal()
    {
        if (Interlocked.Decrement(ref _left) == 0)
            Pass.Defer(this);
    }

    public void Execute() => _done.SetResult();

    private void Expect() => Interlocked.Increment(ref _left);
}
