using Cluster.Silo.Compute;
using Cluster.Silo.Data.Messages;

namespace Cluster.Silo.Data.Hosting;

/// <summary>The jobs that run in this process, for <see cref="IPartitionHost"/>. Its calls interleave on one scheduler.</summary>
internal sealed class HostedJobs(HostServices services) : IHostedWork
{
    private const int FetchBytes = 1 << 20;
    private readonly Dictionary<string, HostedJob> _jobs = [];

    public Task<HostReport> OpenAsync(JobPlan plan, long epoch)
    {
        if (!_jobs.TryGetValue(plan.JobId, out var job))
        {
            job = new HostedJob(plan, epoch, services);
            _jobs.Add(plan.JobId, job);
        }

        if (epoch < job.Epoch)
            return Task.FromResult(HostReport.Refusal(Standing.Fenced));

        job.Epoch = epoch;
        job.Touch();
        return job.ReportAsync(seen: -1, wait: TimeSpan.Zero);
    }

    public Task<Standing> OrderAsync(string jobId, long epoch, Orders orders)
    {
        var standing = Find(jobId, epoch, out var job);
        job?.Carry(orders);
        return Task.FromResult(standing);
    }

    public Task<HostReport> PollAsync(string jobId, long epoch, long seen, TimeSpan wait)
    {
        var standing = Find(jobId, epoch, out var job);
        return job is null ? Task.FromResult(HostReport.Refusal(standing)) : job.ReportAsync(seen, wait);
    }

    public async Task<IReadOnlyList<FetchedItem>> FetchAsync(string jobId, IReadOnlyList<FetchItem> items)
    {
        var job = _jobs.GetValueOrDefault(jobId);
        var fetched = new List<FetchedItem>();
        long bytes = 0;
        foreach (var item in items)
        {
            if (bytes >= FetchBytes)
                break;

            try
            {
                var answer = job?.Find(item.Attempt) is { Output: { } output, State: TaskState.Done }
                    ? await ReadAsync(output, item, FetchBytes - bytes, job.Stopping)
                    : FetchedItem.Missing;
                bytes += answer.Blocks.Sum(block => (long)block.Length);
                fetched.Add(answer);
            }
            catch (Exception e) when (e is ObjectDisposedException or OperationCanceledException)
            {
                fetched.Add(FetchedItem.Missing);
            }
        }

        return fetched;
    }

    /// <summary>Returns false if a later driver has opened the job.</summary>
    public bool Close(string jobId, long epoch)
    {
        if (_jobs.GetValueOrDefault(jobId)?.Epoch > epoch)
            return false;

        _ = DropAsync(jobId);
        return true;
    }

    public Task DropAsync(string name)
    {
        _jobs.Remove(name, out var job);
        job?.Dispose();
        return job?.Ended ?? Task.CompletedTask;
    }

    public void DropAll() => _jobs.Keys.ToList().ForEach(jobId => _ = DropAsync(jobId));

    public void DropIdle(TimeSpan timeout)
    {
        foreach (var (jobId, _) in _jobs.Where(job => services.Time.GetElapsedTime(job.Value.LastCall) > timeout).ToList())
        {
            services.Logger.JobDropped(jobId, timeout.TotalMinutes);
            _ = DropAsync(jobId);
        }
    }

    private static async Task<FetchedItem> ReadAsync(
        Blocks.SegmentSet output, FetchItem item, long limit, CancellationToken cancellationToken)
    {
        var blocks = new List<byte[]>();
        var next = item.FromBlock;
        for (long bytes = 0; next < output.BlockCount(item.Segment) && bytes < limit; next++)
        {
            var block = await output.ReadAsync(item.Segment, next, cancellationToken);
            blocks.Add(block);
            bytes += block.Length;
        }

        return new FetchedItem(blocks, IsEnd: next >= output.BlockCount(item.Segment), IsMissing: false);
    }

    private Standing Find(string jobId, long epoch, out HostedJob? job)
    {
        if (!_jobs.TryGetValue(jobId, out job))
            return Standing.Unknown;

        if (epoch == job.Epoch)
        {
            job.Touch();
            return Standing.Current;
        }

        // An earlier epoch is stale. A later one belongs to a driver that has not yet opened the job on this silo.
        var standing = epoch < job.Epoch ? Standing.Fenced : Standing.Unknown;
        job = null;
        return standing;
    }
}
