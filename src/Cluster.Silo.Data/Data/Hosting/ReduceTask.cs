using Cluster.Silo.Compute;
using Cluster.Silo.Data.Messages;
using Cluster.Silo.Data.Pairs;

namespace Cluster.Silo.Data.Hosting;

/// <summary>
/// Reduces one partition of a shuffle. It fetches the partition's segment from each upstream output and folds the pairs, then sorts them or
/// runs the pipeline's next stage. It prefetches one message per silo while folding the previous one. A segment is folded only when it is
/// complete, so a silo's death during the transfer leaves no partial data, and each output counts once.
/// </summary>
internal sealed class ReduceTask(HostedJob job, HostedTask task) : IDisposable
{
    private const int ItemsPerFetch = 256;
    private readonly int _shuffle = job.Plan.ShuffleOf(task.Attempt.Task);
    private readonly HashSet<TaskId> _taken = [];
    private readonly Dictionary<string, Task> _fetching = [];
    private readonly SemaphoreSlim _folding = new(1);
    private readonly CancellationTokenSource _ending = CancellationTokenSource.CreateLinkedTokenSource(task.Stopping.Token);
    private IReadOnlyList<TaskId> _sources = [];
    private ReduceMerge _merge = null!;

    private WorkerSet Workers => job.Services.Workers;

    private CancellationToken Stopping => _ending.Token;

    public async Task RunAsync()
    {
        var code = await Workers.RunAsync(() => job.Code, Stopping);
        _sources = [.. code.StagesBefore(_shuffle).SelectMany(stage => job.Plan.TasksOf(stage, job.Splits.Count))];
        using var merge = code.CreateMerge(_shuffle, job.Services);
        _merge = merge;
        try
        {
            await ShuffleAsync();
        }
        finally
        {
            // All folding must have stopped before the table is returned to the pool, even after a failure.
            await _ending.CancelAsync();
            await Task.WhenAll(_fetching.Values)
                .ConfigureAwait(ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing);
        }

        task.SetShuffled();
        var output = await job.RunCodeAsync(() => code.FinishReduce(merge, job, task), task.Stopping.Token);
        if (task.Stopping.IsCancellationRequested)
        {
            output.Dispose();
            return;
        }

        task.SetDone(output, output.Bytes);
    }

    public void Dispose()
    {
        _folding.Dispose();
        _ending.Dispose();
    }

    private async Task ShuffleAsync()
    {
        while (_taken.Count < _sources.Count)
        {
            var outputsChanged = job.OutputsChanged;
            foreach (var (host, attempts) in ToFetch())
            {
                if (!_fetching.ContainsKey(host))
                    _fetching.Add(host, FetchFromAsync(host, attempts));
            }

            await Task.WhenAny([.. _fetching.Values, outputsChanged]).WaitAsync(Stopping);
            foreach (var (host, fetch) in _fetching.Where(fetch => fetch.Value.IsCompleted).ToList())
            {
                await fetch;
                _fetching.Remove(host);
            }
        }

        // All outputs have arrived, but the last ones may still be folding.
        await Task.WhenAll(_fetching.Values);
    }

    private Dictionary<string, List<TaskAttempt>> ToFetch()
    {
        var byHost = new Dictionary<string, List<TaskAttempt>>();
        foreach (var source in _sources)
        {
            if (!_taken.Contains(source) && job.OutputOf(source) is { } output && !task.HasLost(output.Attempt))
            {
                if (!byHost.TryGetValue(output.Host, out var attempts))
                    byHost.Add(output.Host, attempts = []);

                attempts.Add(output.Attempt);
            }
        }

        return byHost;
    }

    private async Task FetchFromAsync(string host, List<TaskAttempt> attempts)
    {
        using var segment = new ArrivingSegment(job.Services.Blocks);
        var next = 0;
        var arriving = FetchAsync(host, attempts, 0, 0);
        while (next < attempts.Count)
        {
            if (await arriving is not { } fetched)
            {
                attempts.Skip(next).ToList().ForEach(task.ReportLostOutput);
                return;
            }

            // Prefetch the next message while folding this one.
            var (after, fromBlock) = PlaceAfter(fetched, next, segment.BlockCount);
            if (after < attempts.Count)
                arriving = FetchAsync(host, attempts, after, fromBlock);

            foreach (var item in fetched)
                next = await TakeAsync(item, attempts, next, segment);
        }
    }

    /// <summary>Processes a result for the current attempt, and returns the index of the attempt to continue with.</summary>
    private async Task<int> TakeAsync(FetchedItem item, List<TaskAttempt> attempts, int next, ArrivingSegment segment)
    {
        if (item.IsMissing)
        {
            task.ReportLostOutput(attempts[next]);
            segment.Clear();
            return next + 1;
        }

        task.AddBytes(item.Blocks.Sum(block => (long)block.Length));
        segment.Add(item.Blocks, item.IsEnd);
        if (!item.IsEnd)
            return next;

        await FoldAsync(attempts[next].Task, segment);
        segment.Clear();
        return next + 1;
    }

    private static (int Next, int FromBlock) PlaceAfter(IReadOnlyList<FetchedItem> fetched, int next, int fromBlock)
    {
        foreach (var item in fetched)
            (next, fromBlock) = item.IsEnd || item.IsMissing ? (next + 1, 0) : (next, fromBlock + item.Blocks.Count);

        return (next, fromBlock);
    }

    private Task<IReadOnlyList<FetchedItem>?> FetchAsync(string host, List<TaskAttempt> attempts, int next, int fromBlock)
    {
        var items = attempts.Skip(next).Take(ItemsPerFetch)
            .Select((attempt, i) => new FetchItem(
                attempt, job.Plan.SegmentOf(_shuffle, job.Plan.PartitionOf(task.Attempt.Task), attempt.Task), i == 0 ? fromBlock : 0))
            .ToList();
        return OutputFetcher.FetchAsync(job, host, items, Stopping);
    }

    private async Task FoldAsync(TaskId source, ArrivingSegment segment)
    {
        // Another silo may have delivered the same output after this one was presumed lost.
        if (!_taken.Add(source))
            return;

        using var turn = await SemaphoreTurn.TakeAsync(_folding, Stopping);
        await Workers.RunAsync(() => segment.ForEachBlock(block => _merge.Add(block)), Stopping);
    }
}
