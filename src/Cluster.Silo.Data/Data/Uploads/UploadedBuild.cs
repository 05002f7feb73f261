using System.Reflection;
using System.Runtime.Loader;
using Cluster.Silo.Data.Hosting;
using Cluster.Silo.Data.Messages;

namespace Cluster.Silo.Data.Uploads;

/// <summary>A build that was read from storage.</summary>
/// <param name="main">The name of its first assembly.</param>
/// <param name="contents">Its assemblies by name; null if the silo's program consists of this very build.</param>
internal sealed class UploadedBuild(string main, IReadOnlyDictionary<string, byte[]>? contents)
{
    /// <summary>Whether the silo's program consists of this very build.</summary>
    public bool IsOwn => contents is null;

    /// <summary>
    /// This build with some of the silo's assemblies in place of its own copies, and likewise for the loaded assemblies that those
    /// reference. Their types are then the same on both sides, as a grain's interface and arguments must be.
    /// </summary>
    public UploadedBuild Sharing(IEnumerable<Assembly> assemblies)
    {
        if (contents is null)
            return this;

        var own = new Dictionary<string, byte[]>(contents, StringComparer.OrdinalIgnoreCase);
        var loaded = AssemblyLoadContext.Default.Assemblies.ToLookup(assembly => assembly.GetName().Name);
        for (var next = new Stack<Assembly>(assemblies); next.TryPop(out var shared);)
        {
            if (own.Remove(shared.GetName().Name!))
                shared.GetReferencedAssemblies().SelectMany(name => loaded[name.Name]).ToList().ForEach(next.Push);
        }

        return new UploadedBuild(main, own);
    }

    /// <summary>Loads the first assembly, in a context to unload after use. The context is null for the silo's own assemblies.</summary>
    /// <exception cref="JobCodeException">The runtime refuses the assembly.</exception>
    public (AssemblyLoadContext? Context, Assembly Assembly) Load()
    {
        var context = contents is null ? null : new Context(main, contents);
        try
        {
            return (context, (context ?? AssemblyLoadContext.Default).LoadFromAssemblyName(new AssemblyName { Name = main }));
        }
        catch (Exception e) when (e is IOException or BadImageFormatException)
        {
            context?.Unload();
            throw new JobCodeException(nameof(JobSpec.Assembly), $"The assembly {main} cannot be loaded: {e.Message}", e);
        }
    }

    /// <summary>Prefers the build's assemblies to the silo's, which may be other builds of the same names.</summary>
    private sealed class Context(string name, IReadOnlyDictionary<string, byte[]> contents) : AssemblyLoadContext(name, isCollectible: true)
    {
        protected override Assembly? Load(AssemblyName assemblyName) =>
            contents.TryGetValue(assemblyName.Name!, out var content) ? LoadFromStream(new MemoryStream(content)) : null;
    }
}
