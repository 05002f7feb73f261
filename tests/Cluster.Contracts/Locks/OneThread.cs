using System.Collections.Concurrent;

namespace Cluster.Contracts.Locks;

/// <summary>A single-threaded synchronization context, like that of a UI thread. The thread runs until the process exits.</summary>
internal sealed class OneThread : SynchronizationContext
{
    private readonly BlockingCollection<Action> _work = [];

    public OneThread() => new Thread(Work) { IsBackground = true, Name = nameof(OneThread) }.Start();

    /// <summary>Runs the delegate and its continuations on the thread.</summary>
    public Task RunAsync(Func<Task> run)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _work.Add(async () =>
        {
            try
            {
                await run();
                done.SetResult();
            }
            catch (Exception e)
            {
                done.SetException(e);
            }
        });
        return done.Task;
    }

    public override void Post(SendOrPostCallback d, object? state) => _work.Add(() => d(state));

    private void Work()
    {
        SetSynchronizationContext(this);
        foreach (var work in _work.GetConsumingEnumerable())
            work();
    }
}
