using System.Reflection;
using System.Runtime.Loader;
using Cluster.Data.Pipelines;
using Cluster.Data.Uploads;
using Cluster.Silo.Data.Hosting;
using Cluster.Silo.Data.Messages;
using Cluster.Silo.Data.Uploads;

namespace Cluster.Silo.Data.Pipelines;

/// <summary>
/// Loads a pipeline's assemblies from its upload or from the allowed folder. Each must be exactly the build that the client runs, because
/// the plan identifies functions by metadata tokens, which change between builds.
/// </summary>
internal static class PipelineAssemblies
{
    private const string Remedy = "Let the program upload its code, or put its own build there.";

    /// <param name="plan">Names the assemblies.</param>
    /// <param name="file">The first assembly's file. The others are in the same folder.</param>
    /// <param name="build">The upload, which takes the place of the folder; or null.</param>
    /// <param name="options">Names the folder.</param>
    /// <param name="isResumed">True for a stream that has started before, and must not stop because a static field has changed.</param>
    /// <exception cref="JobCodeException">An assembly is missing or is a different build, or a static field differs.</exception>
    /// <exception cref="ClusterException">This silo lacks the plan's culture.</exception>
    public static (AssemblyLoadContext? Context, IReadOnlyList<Assembly> Assemblies) Load(
        PipelinePlan plan, string? file, UploadedBuild? build, ClusterDataOptions options, bool isResumed = false)
    {
        // The initializers of static fields run here.
        using var culture = new CultureScope(plan.CreateCulture());
        var (context, assemblies) = Find(plan, file, build, options);
        if (StaticFields.Restore(plan, assemblies) is not { } refusal || isResumed)
            return (context, assemblies);

        context?.Unload();
        throw new JobCodeException(nameof(JobSpec.Settings), refusal);
    }

    private static (AssemblyLoadContext? Context, IReadOnlyList<Assembly> Assemblies) Find(
        PipelinePlan plan, string? file, UploadedBuild? build, ClusterDataOptions options)
    {
        if (plan.Assemblies.Count == 0)
            return (null, []);

        if (build is not null)
        {
            var (uploaded, first) = build.Load();
            return LoadAll(plan, uploaded, () => first);
        }

        var path = JobCode.AllowedPath(file ?? "", options);
        var folder = Path.GetDirectoryName(path)!;
        CheckBuild(path, plan.Assemblies[0].Build);
        foreach (var other in plan.Assemblies.Skip(1))
            CheckBuild(Path.Combine(folder, $"{other.Name}.dll"), other.Build);

        // A program that hosts a silo has its assemblies loaded already.
        var own = plan.Assemblies
            .Select(named => AssemblyLoadContext.Default.Assemblies.FirstOrDefault(loaded => BuildOf(loaded) == named.Build))
            .OfType<Assembly>().ToList();
        if (own.Count == plan.Assemblies.Count)
            return (null, own);

        var context = new JobAssemblyContext(path);
        return LoadAll(plan, context, context.LoadJob);
    }

    private static (AssemblyLoadContext?, IReadOnlyList<Assembly>) LoadAll(
        PipelinePlan plan, AssemblyLoadContext? context, Func<Assembly> first)
    {
        try
        {
            var others = plan.Assemblies.Skip(1).Select(other => new AssemblyName(other.Name));
            Assembly[] assemblies = [first(), .. others.Select((context ?? AssemblyLoadContext.Default).LoadFromAssemblyName)];
            for (var i = 0; i < assemblies.Length; i++)
            {
                if (BuildOf(assemblies[i]) != plan.Assemblies[i].Build)
                {
                    throw new JobCodeException(
                        nameof(JobSpec.Assembly),
                        $"The silo itself uses a different build of {plan.Assemblies[i].Name} than the program. "
                            + $"Build both against the same one.");
                }
            }

            return (context, assemblies);
        }
        catch
        {
            context?.Unload();
            throw;
        }
    }

    private static Guid BuildOf(Assembly assembly) => assembly.IsDynamic ? Guid.Empty : assembly.ManifestModule.ModuleVersionId;

    private static void CheckBuild(string path, Guid build)
    {
        Guid found;
        try
        {
            found = new LocalAssembly(path).Module;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or BadImageFormatException or InvalidOperationException)
        {
            throw new JobCodeException(nameof(JobSpec.Assembly), $"The assembly {path} cannot be loaded: {e.Message} {Remedy}", e);
        }

        if (found != build)
        {
            throw new JobCodeException(
                nameof(JobSpec.Assembly), $"The assembly {path} is a different build than the program that runs the pipeline. {Remedy}");
        }
    }
}
