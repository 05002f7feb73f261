using Cluster.Silo.Compute;
using Cluster.Silo.Data.Messages;
using Cluster.Silo.Data.Pairs;
using Cluster.Silo.Stores.Results;

namespace Cluster.Silo.Data.Hosting;

/// <summary>
/// The last task of a job, which merges the outputs of the others into the result. The result file gets its final name only after the
/// driver has recorded that the job is about to succeed.
/// </summary>
internal abstract class WriteTask(HostedJob job, HostedTask task)
{
    protected HostedJob Job => job;

    protected HostedTask Progress => task;

    protected WorkerSet Workers => job.Services.Workers;

    protected CancellationToken Stopping { get; } = task.Stopping.Token;

    public async Task RunAsync()
    {
        await using var file = job.Plan.Spec.Output is { } path
            ? ResultFile.Create(path, job.Plan.JobId, task.Attempt.Number, job.Services.Stores, Stopping)
            : null;
        var result = await WriteAsync(file);
        task.SetReady(result, file?.Bytes ?? 0);

        await task.Committed.Task.WaitAsync(Stopping);
        await CommitAsync(file);
    }

    /// <summary>Publishes the result, and reports the task as done.</summary>
    protected virtual async Task CommitAsync(ResultFile? file)
    {
        if (file is not null)
            await Workers.RunAsync(file.Commit, Stopping);

        task.SetDone(null, file?.Bytes ?? 0);
    }

    /// <summary>Computes the result, and writes and completes the file if the job has one.</summary>
    protected abstract Task<WrittenResult> WriteAsync(ResultFile? file);

    protected async Task MergeAsync(IEnumerable<(TaskId Source, int Segment)> parts, PairOrdering ordering, PairMerge.TakePair take)
    {
        var feeds = new Dictionary<PairCursor, SegmentFeed>();
        foreach (var (source, segment) in parts)
        {
            var output = job.OutputOf(source) ?? throw new OutputLostException();
            var feed = new SegmentFeed(job, task, output.Host, new FetchItem(output.Attempt, segment, 0), Stopping);
            feeds.Add(feed.Cursor, feed);
        }

        var merge = new PairMerge(ordering, feeds.Keys);
        while (await job.RunCodeAsync(() => merge.Run(take), Stopping) is { } starved)
            await feeds[starved].RefillAsync();
    }
}
