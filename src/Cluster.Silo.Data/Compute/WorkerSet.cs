using System.Collections.Concurrent;
using System.Globalization;
using Microsoft.Extensions.Options;

namespace Cluster.Silo.Compute;

/// <summary>
/// The <see cref="ClusterDataOptions.Workers"/> threads that do a silo's heavy work. They are dedicated threads, so that map tasks cannot
/// starve grains and membership probes of thread-pool threads.
/// </summary>
internal sealed class WorkerSet : IDisposable
{
    private readonly BlockingCollection<Action> _queue = [];
    private readonly Lock _gate = new();
    private readonly int _count;
    private int _started;

    public WorkerSet(IOptions<ClusterDataOptions> options) => _count = options.Value.Workers;

    public int Count => _count;

    /// <summary>Queues <paramref name="work"/> for a worker, in FIFO order. The task completes with its result or exception.</summary>
    public Task<T> RunAsync<T>(Func<T> work, CancellationToken cancellationToken)
    {
        var done = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        Action step = () =>
        {
            if (cancellationToken.IsCancellationRequested)
            {
                done.SetCanceled(cancellationToken);
                return;
            }

            try
            {
                done.SetResult(work());
            }
            catch (OperationCanceledException e)
            {
                done.SetCanceled(e.CancellationToken);
            }
            catch (Exception e)
            {
                // The caller observes the exception when it awaits the task.
                done.SetException(e);
            }
        };
        _queue.Add(step, CancellationToken.None);
        StartOneMore();
        return done.Task;
    }

    public Task RunAsync(Action work, CancellationToken cancellationToken) => RunAsync(
        () =>
        {
            work();
            return true;
        },
        cancellationToken);

    /// <summary>Stops accepting work. Queued work still runs.</summary>
    public void Dispose() => _queue.CompleteAdding();

    private void StartOneMore()
    {
        lock (_gate)
        {
            if (_started < _count)
            {
                _started++;
                new Thread(Work) { Name = $"cluster-data-{_started}", IsBackground = true }.Start();
            }
        }
    }

    private void Work()
    {
        foreach (var work in _queue.GetConsumingEnumerable())
        {
            using var culture = new CultureScope(CultureInfo.InvariantCulture);
            work();
        }
    }
}
