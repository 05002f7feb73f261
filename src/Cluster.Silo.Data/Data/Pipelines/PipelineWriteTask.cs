using System.Text.Json;
using Cluster.Data.Pipelines;
using Cluster.Silo.Data.Hosting;
using Cluster.Silo.Data.Messages;
using Cluster.Silo.Data.Pairs;
using Cluster.Silo.Stores.Results;
using Cluster.Silo.Tables;

namespace Cluster.Silo.Data.Pipelines;

/// <summary>Runs the last stage of a pipeline over the sorted outputs of the stages before it.</summary>
/// <remarks>If the pipeline writes a table, those outputs describe its data files, and this task commits them.</remarks>
internal sealed class PipelineWriteTask(HostedJob job, HostedTask task, PipelineCode pipeline, bool writesTable) : WriteTask(job, task)
{
    private readonly List<TableFile> _files = [];

    protected override async Task<WrittenResult> WriteAsync(ResultFile? file)
    {
        using var result = CreateResult(file);
        var run = await Job.RunCodeAsync(() => StageRun.Last(pipeline, result, Stopping), Stopping);
        var parts = pipeline.ResultFrom.SelectMany(stage => Job.Plan.TasksOf(stage, Job.Splits.Count))
            .Select(source => (source, Job.Plan.SegmentOf(pipeline.Shuffles, 0, source)));
        await MergeAsync(parts, PairOrdering.ByKey, ResultLines.Into(result, run));
        await Job.RunCodeAsync(
            () =>
            {
                run.Complete();
                return true;
            },
            Stopping);
        if (file is not null)
        {
            await Workers.RunAsync(file.Complete, Stopping);
            Progress.AddBytes(file.Bytes);
        }

        return await Workers.RunAsync(result.Finish, Stopping);
    }

    protected override async Task CommitAsync(ResultFile? file)
    {
        if (!writesTable)
        {
            await base.CommitAsync(file);
            return;
        }

        var bytes = _files.Sum(written => written.Length);
        var result = await Task.Run(() => Job.Services.PipelineTables.CommitAsync(Job.Tables, _files, Stopping), Stopping);
        Progress.AddBytes(bytes);
        Progress.SetReady(result, bytes);
        Progress.SetDone(null, bytes);
    }

    private PipelineResult CreateResult(ResultFile? file) =>
        writesTable ? new FileList(_files)
        : file is not null ? new FileResult(pipeline.Format, file, Job.Services.Blocks)
        : pipeline.Format != ItemFormats.Pages ? new RowsResult()
        : new PagedResult(Job.Services.Stores, Job.Plan.JobId, Progress.Attempt.Number, Stopping);

    private sealed class FileList(List<TableFile> files) : PipelineResult(null)
    {
        private readonly TextCodec _codec = new();

        protected override void Write(ReadOnlySpan<byte> text)
        {
            if (!text.IsEmpty)
                files.Add(JsonSerializer.Deserialize<TableFile>(_codec.Read(RowReader.Over(text.ToArray()))!)!);
        }
    }
}
