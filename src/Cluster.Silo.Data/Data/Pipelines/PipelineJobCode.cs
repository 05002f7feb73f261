using System.Runtime.Loader;
using Cluster.Data;
using Cluster.Data.Pipelines;
using Cluster.Silo.Data.Blocks;
using Cluster.Silo.Data.Hosting;
using Cluster.Silo.Data.Messages;
using Cluster.Silo.Data.Pairs;
using Cluster.Silo.Data.Uploads;
using Cluster.Silo.Files;

namespace Cluster.Silo.Data.Pipelines;

/// <summary>A job that runs the stages of a pipeline.</summary>
internal sealed class PipelineJobCode(
    JobSpec spec, AssemblyLoadContext? context, PipelinePlan plan, PipelineCode pipeline, int maxLineBytes)
    : JobCode(spec, context)
{
    public override int Shuffles => pipeline.Shuffles;

    public static PipelineJobCode Load(JobSpec spec, string planText, UploadedBuild? build, ClusterDataOptions options)
    {
        AssemblyLoadContext? context = null;
        try
        {
            var plan = PipelinePlan.Read(planText);
            (context, var assemblies) = PipelineAssemblies.Load(plan, spec.Assembly, build, options);
            var code = new PipelineJobCode(spec, context, plan, new PipelineCode(plan, assemblies), options.MaxLineBytes)
            {
                Culture = plan.CreateCulture(),
            };
            using var culture = new CultureScope(code.Culture);
            code.CreateMap(0, null);
            return code;
        }
        catch (Exception e)
        {
            context?.Unload();
            throw e as JobCodeException
                ?? new JobCodeException(nameof(JobSpec.Settings), $"The pipeline cannot be built on this silo: {e.Message}", e);
        }
    }

    public override (IReadOnlyList<InputFile> Files, JobTables? Tables) ListInputs(
        StoreInputs stores, PipelineTables tables, CancellationToken cancellationToken)
    {
        // Only the job's paths have been checked against the folders that may be read.
        if (!plan.Root.Sources().Select(source => source.Settings.Path).ToHashSet().SetEquals(Spec.Paths))
        {
            throw new InputException(
                "The job's paths differ from those that its pipeline reads. To read other files, change the program and run it again.");
        }

        var (planned, tableFiles) = tables.PlanAsync(plan, pipeline, cancellationToken).GetAwaiter().GetResult();
        return (PipelineInputs.List(plan, tableFiles, maxLineBytes, stores, cancellationToken), planned);
    }

    public override SplitMap CreateMap(int split, TaskTables? tables) => plan.CountsWords
        ? new LineMap(CreateMapper(typeof(WordCountMapper)), maxLineBytes)
        : new PipelineMap(pipeline, split, tables, maxLineBytes);

    public override IReadOnlyList<ShuffleTarget?> TargetsOf(int stage) => pipeline.TargetsOf(stage);

    public override IReadOnlySet<int> StagesBefore(int shuffle) => pipeline.StagesBefore(shuffle);

    public override ReduceMerge CreateMerge(int shuffle, HostServices services) =>
        new(pipeline.CreateReducer(shuffle), services.Blocks, services.Tables, TableBytes(services), maxByValue: 0);

    public override SegmentSet FinishReduce(ReduceMerge merge, HostedJob job, HostedTask task)
    {
        var output = RunStage(merge, job, task);
        try
        {
            if (ResultLines.AreWanted(pipeline, job.Plan))
                ResultLines.Format(output, job.Plan.SegmentOf(Shuffles, 0, task.Attempt.Task), pipeline, task.Stopping.Token);

            return output;
        }
        catch
        {
            output.Dispose();
            throw;
        }
    }

    public override WriteTask CreateWriteTask(HostedJob job, HostedTask task) =>
        new PipelineWriteTask(job, task, pipeline, writesTable: TableTarget.Of(plan) is not null);

    private SegmentSet RunStage(ReduceMerge merge, HostedJob job, HostedTask task)
    {
        if (pipeline.IsCarried)
            return merge.Finish();

        var stage = job.Plan.ShuffleOf(task.Attempt.Task) + 1;
        using var writer = new ShuffleWriter(
            pipeline.TargetsOf(stage), job.Plan.Partitions, job.Services.Blocks, job.Services.Tables, TableBytes(job.Services));
        using var tables = new TaskTables(job, task, task.Stopping.Token);
        var run = StageRun.Between(pipeline, stage, job.Plan.PartitionOf(task.Attempt.Task), writer, tables, task.Stopping.Token);
        merge.ForEach(run.Take);
        run.Complete();
        return writer.Complete();
    }

    /// <summary>A reduce task that runs a further stage shares its memory between the table it reads and the table it writes.</summary>
    private long TableBytes(HostServices services) => pipeline.IsCarried ? services.Options.TableBytes : services.Options.TableBytes / 2;
}
