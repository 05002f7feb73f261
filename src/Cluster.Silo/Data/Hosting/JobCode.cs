using System.Reflection;
using System.Runtime.Loader;
using Cluster.Data;
using Cluster.Data.Pipelines;
using Cluster.Formats;
using Cluster.Silo.Data.Messages;
using Cluster.Silo.Data.Pairs;
using Cluster.Silo.Data.Pipelines;
using Cluster.Silo.Data.Uploads;

namespace Cluster.Silo.Data.Hosting;

/// <summary>A job's mapper and reducer classes on this silo.</summary>
internal sealed class JobCode : IDisposable
{
    private readonly JobSpec _spec;
    private readonly ClusterDataOptions _options;
    private readonly AssemblyLoadContext? _context;
    private readonly Type? _mapper;
    private readonly Type? _reducer;

    private JobCode(
        JobSpec spec, ClusterDataOptions options, AssemblyLoadContext? context, PipelineCode? pipeline, Type? mapper, Type? reducer)
    {
        _spec = spec;
        _options = options;
        _context = context;
        _mapper = mapper;
        _reducer = reducer;
        Pipeline = pipeline;
    }

    /// <summary>The job's pipeline, or null.</summary>
    public PipelineCode? Pipeline { get; }

    /// <summary>Finds both classes, in the assembly that the job names and then in the silo's own, and tries to make one of each.</summary>
    /// <exception cref="JobCodeException">They cannot be found, made or configured.</exception>
    public static JobCode Load(JobSpec spec, UploadedBuild? build, ClusterDataOptions options)
    {
        if (spec.Settings.TryGetValue(PipelinePlan.Setting, out var plan))
        {
            return LoadPipeline(spec, plan, build, options);
        }

        AssemblyLoadContext? context = null;
        Assembly? assembly = null;
        if (spec.Assembly is not null)
        {
            (context, assembly) = build?.Load() ?? LoadAssembly(AllowedPath(spec.Assembly, options));
        }

        var code = new JobCode(
            spec,
            options,
            context,
            null,
            Find<Mapper>(spec.Mapper, assembly, spec.Assembly),
            Find<Reducer>(spec.Reducer, assembly, spec.Assembly));
        code.CreateMapper(0);
        code.CreateReducer(0);
        return code;
    }

    /// <summary>The mapper of a split.</summary>
    public Mapper CreateMapper(int split)
    {
        if (_mapper is null)
        {
            return new PipelineMapper(Pipeline!, split, _options.MaxLineBytes);
        }

        var mapper = Create<Mapper>(_mapper);
        Configure(_mapper, () => mapper.Configure(_spec.Settings));
        return mapper;
    }

    /// <summary>What the tasks of a stage put out pairs for; stage 0 are the map tasks.</summary>
    public IReadOnlyList<ShuffleTarget?> TargetsOf(int stage) => Pipeline?.TargetsOf(stage) ?? [new ShuffleTarget(CreateReducer(0), null)];

    /// <summary>The reducer of a shuffle.</summary>
    public Reducer CreateReducer(int shuffle)
    {
        if (Pipeline is not null)
        {
            return Pipeline.CreateReducer(shuffle);
        }

        var reducer = Create<Reducer>(_reducer!);
        Configure(_reducer!, () => reducer.Configure(_spec.Settings));
        return reducer;
    }

    public void Dispose() => _context?.Unload();

    /// <summary>A pipeline may have a mapper and a reducer that the silo has already; what else it is made of, its plan says.</summary>
    private static JobCode LoadPipeline(JobSpec spec, string text, UploadedBuild? build, ClusterDataOptions options)
    {
        AssemblyLoadContext? context = null;
        try
        {
            var plan = PipelinePlan.Read(text);
            (context, var assemblies) = PipelineAssemblies.Load(plan, spec.Assembly, build, options);
            var code = new JobCode(
                spec,
                options,
                context,
                new PipelineCode(plan, assemblies),
                spec.Mapper == PipelinePlan.Name ? null : Find<Mapper>(spec.Mapper, null, null),
                spec.Reducer == PipelinePlan.Name ? null : Find<Reducer>(spec.Reducer, null, null));
            code.CreateMapper(0);
            return code;
        }
        catch (Exception e)
        {
            context?.Unload();
            throw e as JobCodeException ?? new JobCodeException(nameof(JobSpec.Settings), $"The pipeline cannot be made on this silo: {e.Message}", e);
        }
    }

    /// <summary>The file of an assembly, if it lies in the folder that alone is allowed.</summary>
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
            throw new JobCodeException(nameof(JobSpec.Assembly), $"The assembly {file} is refused: it does not lie in the folder {allowed}, which alone is allowed.");
        }

        return File.Exists(path)
            ? path
            : throw new JobCodeException(
                nameof(JobSpec.Assembly),
                $"The assembly {path} does not exist on this silo. Upload it, or put it there with the assemblies that it references.");
    }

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

    private static Type Find<T>(string name, Assembly? assembly, string? file)
    {
        var type = assembly?.GetType(name) ?? AppDomain.CurrentDomain.GetAssemblies()
            .Where(loaded => !loaded.IsCollectible)
            .Select(loaded => loaded.GetType(name))
            .FirstOrDefault(found => found is not null);
        if (type is null)
        {
            throw new JobCodeException(typeof(T).Name, file is null
                ? $"No class {name} is found among the silo's own assemblies. Give its full name with namespace, and the assembly that holds it."
                : $"No class {name} is found in {file}, nor among the silo's own assemblies. Give its full name with namespace.");
        }

        return typeof(T).IsAssignableFrom(type) && !type.IsAbstract && type.IsVisible && type.GetConstructor(Type.EmptyTypes) is not null
            ? type
            : throw new JobCodeException(typeof(T).Name, $"{name} must be a public class that derives from {typeof(T).FullName} and has a parameterless constructor.");
    }

    private static T Create<T>(Type type)
    {
        try
        {
            return (T)Activator.CreateInstance(type)!;
        }
        catch (TargetInvocationException e)
        {
            throw new JobCodeException(typeof(T).Name, $"The constructor of {type.FullName} threw {e.InnerException!.GetType().Name}: {e.InnerException.Message}", e);
        }
    }

    /// <summary>Any exception of the user's code means that the settings do not suit it.</summary>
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
