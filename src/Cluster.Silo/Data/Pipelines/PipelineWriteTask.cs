using Cluster.Silo.Data.Hosting;
using Cluster.Silo.Data.Messages;
using Cluster.Silo.Data.Pairs;
using Cluster.Silo.Data.Results;

namespace Cluster.Silo.Data.Pipelines;

/// <summary>Runs the last stage of a pipeline over the sorted outputs of the stages before it.</summary>
internal sealed class PipelineWriteTask(HostedJob job, HostedTask task, PipelineCode pipeline) : WriteTask(job, task)
{
    protected override async Task<WrittenResult> WriteAsync(ResultFile? file)
    {
        using PipelineResult result = file is null ? new RowsResult() : new FileResult(pipeline.Format, file, Job.Services.Blocks);
        var run = await Workers.RunAsync(() => StageRun.Last(pipeline, result, Stopping), Stopping);
        var parts = pipeline.ResultFrom.SelectMany(stage => Job.Plan.TasksOf(stage, Job.Splits.Count))
            .Select(source => (source, Job.Plan.SegmentOf(pipeline.Shuffles, 0, source)));
        await MergeAsync(parts, PairOrdering.ByKey, run.Take);
        await Workers.RunAsync(run.Complete, Stopping);
        if (file is not null)
        {
            await Workers.RunAsync(file.Complete, Stopping);
            Progress.AddBytes(file.Bytes);
        }

        return result.Finish();
    }
}
