using System.Collections.Concurrent;

namespace Cluster.Contracts.Locks;

/// <summary>
/// A thread with a synchronisation context, as user interfaces have: what was begun on it goes on there, once the thread is free. It lasts
/// as long as the process.
/// </summary>
internal sealed class OneThread : SynchronizationContext
{
    private readonly BlockingCollection<Action> _work = [];

    public OneThread() => new Thread(Work) { IsBackground = true, Name = nameof(OneThread) }.Start();

    /// <summary>Runs this on the thread, with all that it awaits.</summary>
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
