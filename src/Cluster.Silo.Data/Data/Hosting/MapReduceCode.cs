using System.Reflection;
using System.Runtime.Loader;
using Cluster.Data;
using Cluster.Silo.Data.Blocks;
using Cluster.Silo.Data.Messages;
using Cluster.Silo.Data.Pairs;
using Cluster.Silo.Data.Pipelines;
using Cluster.Silo.Data.Uploads;
using Cluster.Silo.Files;

namespace Cluster.Silo.Data.Hosting;

/// <summary>A job with a mapper class, a reducer class and one shuffle.</summary>
internal sealed class MapReduceCode(JobSpec spec, AssemblyLoadContext? context, Type mapper, Type reducer, int maxLineBytes)
    : JobCode(spec, context)
{
    public override int Shuffles => 1;

    /// <summary>Without a file, the result lists only the top entries. The empty key may rank among them, and is not listed.</summary>
    private long MaxByValue => Spec.Output is null ? Spec.Top + 1 : long.MaxValue;

    /// <summary>Finds both classes, in the job's assembly and then in the silo's own, and checks that they can be created.</summary>
    public static MapReduceCode LoadClasses(JobSpec spec, UploadedBuild? build, ClusterDataOptions options)
    {
        AssemblyLoadContext? context = null;
        Assembly? assembly = null;
        if (spec.Assembly is not null)
            (context, assembly) = build?.Load() ?? LoadAssembly(AllowedPath(spec.Assembly, options));

        var mapper = Find<Mapper>(spec.Mapper, assembly, spec.Assembly);
        var reducer = Find<Reducer>(spec.Reducer, assembly, spec.Assembly);
        var code = new MapReduceCode(spec, context, mapper, reducer, options.MaxLineBytes);
        code.CreateMapper(mapper);
        code.CreateReducer(reducer);
        return code;
    }

    public override (IReadOnlyList<InputFile> Files, JobTables? Tables) ListInputs(
        StoreInputs stores, PipelineTables tables, CancellationToken cancellationToken)
    {
        var listed = InputListing.List(Spec.Paths, stores, cancellationToken);
        return (StoreInputs.InspectAll(listed, file => file.Inspect(Spec.Encoding), cancellationToken), null);
    }

    public override SplitMap CreateMap(int split, TaskTables? tables) => new LineMap(CreateMapper(mapper), maxLineBytes);

    public override IReadOnlyList<ShuffleTarget?> TargetsOf(int stage) => [new ShuffleTarget(CreateReducer(reducer), null)];

    public override IReadOnlySet<int> StagesBefore(int shuffle) => new HashSet<int> { 0 };

    public override ReduceMerge CreateMerge(int shuffle, HostServices services) =>
        new(CreateReducer(reducer), services.Blocks, services.Tables, services.Options.TableBytes, MaxByValue);

    public override SegmentSet FinishReduce(ReduceMerge merge, HostedJob job, HostedTask task) => merge.Finish();

    public override WriteTask CreateWriteTask(HostedJob job, HostedTask task) => new PairWriteTask(job, task);

    private static (AssemblyLoadContext? Context, Assembly Assembly) LoadAssembly(string path)
    {
        try
        {
            var context = new JobAssemblyContext(path);
            return (context, context.LoadJob());
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or BadImageFormatException or InvalidOperationException)
        {
            throw new JobCodeException(nameof(JobSpec.Assembly), $"The assembly {path} cannot be loaded: {e.Message}", e);
        }
    }
}
