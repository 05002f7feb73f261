using System.Collections.Concurrent;
using System.Globalization;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Options;

namespace Cluster.Silo.Compute;

/// <summary>
/// The <see cref="ClusterDataOptions.Workers"/> threads that do a silo's heavy work. They are dedicated threads, so that map tasks cannot
/// starve grains and membership probes of thread-pool threads.
/// </summary>
/// <param name="options">Has the number of threads.</param>
/// <param name="replacesStuck">Whether to start up to as many threads again while no step ends, as when functions never return.</param>
internal sealed class WorkerSet(IOptions<ClusterDataOptions> options, bool replacesStuck = false) : IDisposable
{
    private static readonly TimeSpan StuckAfter = TimeSpan.FromSeconds(5);
    private readonly BlockingCollection<StrongBox<Action?>> _queue = [];
    private readonly Lock _gate = new();
    private readonly int _count = options.Value.Workers;
    private int _started;
    private int _taken;
    private bool _isWatched;

    public int Count => _count;

    /// <summary>Queues <paramref name="work"/> for a worker, in FIFO order. The task completes with its result or exception.</summary>
    public Task<T> RunAsync<T>(Func<T> work, CancellationToken cancellationToken)
    {
        var done = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);

        // A step that has not begun ends at once, whatever waits before it.
        var waiting = cancellationToken.Register(() => done.SetCanceled(cancellationToken));
        Action step = () =>
        {
            waiting.Dispose();
            if (done.Task.IsCompleted)
                return;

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
        _queue.Add(new(step), CancellationToken.None);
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

    /// <summary>An idle thread still refers to its last step, which would keep the outputs of a whole job in memory.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static void Run(StrongBox<Action?> step) => Interlocked.Exchange(ref step.Value, null)!();

    private void StartOneMore()
    {
        lock (_gate)
        {
            if (_started < _count)
                Start(_queue.GetConsumingEnumerable());
            else if (replacesStuck && !_isWatched)
                _ = ReplaceStuckAsync();
        }
    }

    private void Start(IEnumerable<StrongBox<Action?>> steps) =>
        new Thread(() => Work(steps)) { Name = $"cluster-data-{++_started}", IsBackground = true }.Start();

    private async Task ReplaceStuckAsync()
    {
        for (_isWatched = true; ;)
        {
            var taken = Volatile.Read(ref _taken);
            await Task.Delay(StuckAfter, TimeProvider.System).ConfigureAwait(false);
            lock (_gate)
            {
                if (!(_isWatched = _queue.Count > 0))
                    return;

                if (taken == Volatile.Read(ref _taken) && _started < 2 * _count)
                    Start(TakeWhileBusy());
            }
        }
    }

    private IEnumerable<StrongBox<Action?>> TakeWhileBusy()
    {
        while (_queue.TryTake(out var step, StuckAfter))
            yield return step;

        lock (_gate)
            _started--;
    }

    private void Work(IEnumerable<StrongBox<Action?>> steps)
    {
        foreach (var step in steps)
        {
            Interlocked.Increment(ref _taken);
            using var culture = new CultureScope(CultureInfo.InvariantCulture);
            Run(step);
        }
    }
}
