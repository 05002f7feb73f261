using System.Globalization;
using System.Reflection;
using System.Runtime.Loader;
using Cluster.Data;
using Cluster.Formats;
using Cluster.Silo.Data.Blocks;
using Cluster.Silo.Data.Messages;
using Cluster.Silo.Data.Pairs;
using Cluster.Silo.Data.Pipelines;
using Cluster.Silo.Data.Uploads;
using Cluster.Silo.Files;

namespace Cluster.Silo.Data.Hosting;

/// <summary>A job's code on this silo: its inputs, and its map, reduce and write steps. A job is a map-reduce job or a pipeline.</summary>
internal abstract class JobCode(JobSpec spec, AssemblyLoadContext? context) : IDisposable
{
    /// <summary>The number of shuffles.</summary>
    public abstract int Shuffles { get; }

    /// <summary>The culture under which the user's code runs.</summary>
    public CultureInfo Culture { get; protected init; } = CultureInfo.InvariantCulture;

    protected JobSpec Spec => spec;

    /// <exception cref="JobCodeException">The code cannot be found, created or configured.</exception>
    public static JobCode Load(JobSpec spec, UploadedBuild? build, ClusterDataOptions options) =>
        spec.Pipeline is { } plan ? PipelineJobCode.Load(spec, plan, build, options) : MapReduceCode.LoadClasses(spec, build, options);

    /// <summary>Lists the input files with their formats, and plans the use of tables.</summary>
    /// <exception cref="InputException">An input is missing, unreadable, or not text.</exception>
    public abstract (IReadOnlyList<InputFile> Files, JobTables? Tables) ListInputs(
        StoreInputs stores, PipelineTables tables, CancellationToken cancellationToken);

    /// <summary>Creates the map of a split. Without tables, it only shows that the code can be connected.</summary>
    public abstract SplitMap CreateMap(int split, TaskTables? tables);

    /// <summary>The shuffles that the tasks of a stage write to. The map tasks are stage 0.</summary>
    public abstract IReadOnlyList<ShuffleTarget?> TargetsOf(int stage);

    /// <summary>The stages that write to a shuffle.</summary>
    public abstract IReadOnlySet<int> StagesBefore(int shuffle);

    /// <summary>Creates the table that folds one partition of a shuffle.</summary>
    public abstract ReduceMerge CreateMerge(int shuffle, HostServices services);

    /// <summary>Turns a folded partition into the output of its reduce task.</summary>
    public abstract SegmentSet FinishReduce(ReduceMerge merge, HostedJob job, HostedTask task);

    public abstract WriteTask CreateWriteTask(HostedJob job, HostedTask task);

    public void Dispose() => context?.Unload();

    /// <summary>Resolves an assembly's path, and throws unless the file exists in the allowed folder.</summary>
    internal static string AllowedPath(string file, ClusterDataOptions options)
    {
        if (options.JobAssemblies is not { Length: > 0 } folder)
        {
            throw new JobCodeException(
                nameof(JobSpec.Assembly),
                $"The assembly {file} is refused: this silo has no folder for assemblies. Upload it, or set Cluster:Data:JobAssemblies.");
        }

        var allowed = RealPath.Of(Path.GetFullPath(folder));
        var path = RealPath.Of(Path.GetFullPath(file, allowed));
        if (!path.StartsWith(Path.TrimEndingDirectorySeparator(allowed) + Path.DirectorySeparatorChar, StringComparison.Ordinal))
        {
            throw new JobCodeException(nameof(JobSpec.Assembly),
                $"The assembly {file} is refused: it is outside the only allowed folder, {allowed}.");
        }

        return File.Exists(path)
            ? path
            : throw new JobCodeException(
                nameof(JobSpec.Assembly),
                $"The assembly {path} does not exist on this silo. Upload it, or put it there with the assemblies that it references.");
    }

    /// <summary>Creates a mapper and passes it the job's settings.</summary>
    protected Mapper CreateMapper(Type type)
    {
        var mapper = Create<Mapper>(type);
        Configure(type, () => mapper.Configure(spec.Settings));
        return mapper;
    }

    /// <summary>Creates a reducer and passes it the job's settings.</summary>
    protected Reducer CreateReducer(Type type)
    {
        var reducer = Create<Reducer>(type);
        Configure(type, () => reducer.Configure(spec.Settings));
        return reducer;
    }

    protected static Type Find<T>(string name, Assembly? assembly, string? file)
    {
        var type = assembly?.GetType(name) ?? AppDomain.CurrentDomain.GetAssemblies()
            .Where(loaded => !loaded.IsCollectible)
            .Select(loaded => loaded.GetType(name))
            .FirstOrDefault(found => found is not null);
        if (type is null)
        {
            throw new JobCodeException(typeof(T).Name, file is null
                ? $"No class {name} is found among the silo's own assemblies. "
                    + $"Give its full name with namespace, and the assembly that holds it."
                : $"No class {name} is found in {file}, nor among the silo's own assemblies. Give its full name with namespace.");
        }

        var isPublicSubclass = typeof(T).IsAssignableFrom(type) && !type.IsAbstract && type.IsVisible;
        return isPublicSubclass && type.GetConstructor(Type.EmptyTypes) is not null
            ? type
            : throw new JobCodeException(typeof(T).Name,
                $"{name} must be a public class that derives from {typeof(T).FullName} and has a parameterless constructor.");
    }

    private static T Create<T>(Type type)
    {
        try
        {
            return (T)Activator.CreateInstance(type)!;
        }
        catch (TargetInvocationException e)
        {
            throw new JobCodeException(
                typeof(T).Name,
                $"The constructor of {type.FullName} threw {e.InnerException!.GetType().Name}: {e.InnerException.Message}",
                e);
        }
    }

    /// <summary>Treats any exception from user code as a rejection of the settings.</summary>
    private static void Configure(Type type, Action configure)
    {
        try
        {
            configure();
        }
        catch (Exception e)
        {
            throw new JobCodeException(nameof(JobSpec.Settings), $"{type.FullName} refused the job's settings: {e.Message}", e);
        }
    }
}
