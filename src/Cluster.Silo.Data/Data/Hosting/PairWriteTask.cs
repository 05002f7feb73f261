using Cluster.Data;
using Cluster.Silo.Data.Messages;
using Cluster.Silo.Data.Pairs;
using Cluster.Silo.Data.Results;
using Cluster.Silo.Stores.Results;

namespace Cluster.Silo.Data.Hosting;

/// <summary>
/// Merges the pairs of a map-reduce job: by key for the hash and the sums, and by value for the file and the top entries.
/// </summary>
internal sealed class PairWriteTask(HostedJob job, HostedTask task) : WriteTask(job, task)
{
    protected override async Task<WrittenResult> WriteAsync(ResultFile? file)
    {
        using var digest = new ResultDigest();
        var top = new TopEntries(Job.Plan.Spec.Top);
        await Task.WhenAll(MergeAsync(ReduceMerge.ByKey, PairOrdering.ByKey, digest.Add), WriteAsync(file, top));
        return new WrittenResult(digest.Total, digest.Distinct, digest.Empty, top.Entries, digest.Finish());
    }

    private async Task WriteAsync(ResultFile? file, TopEntries top)
    {
        if (file is null)
        {
            if (Job.Plan.Spec.Top > 0)
                await MergeAsync(ReduceMerge.ByValue, PairOrdering.ByValue, top.Add);

            return;
        }

        IPairFormat format = Job.Plan.Spec.Format == OutputFormat.Json ? new JsonFormat() : new TsvFormat(Job.Plan.Spec.EscapesKeys);
        format.Begin(file.Writer);
        long written = 0;
        await MergeAsync(
            ReduceMerge.ByValue,
            PairOrdering.ByValue,
            (key, value) =>
            {
                if (key.IsEmpty)
                    return;

                top.Add(key, value);
                format.Write(file.Writer, key, value);
                if (file.Bytes > written)
                {
                    Progress.AddBytes(file.Bytes - written);
                    written = file.Bytes;
                }
            });
        format.End(file.Writer);
        await Workers.RunAsync(file.Complete, Stopping);
        Progress.AddBytes(file.Bytes - written);
    }

    private Task MergeAsync(int segment, PairOrdering ordering, PairMerge.TakePair take) =>
        MergeAsync(Job.Plan.TasksOf(1, 0).Select(source => (source, segment)), ordering, take);
}
