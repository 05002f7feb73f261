using System.Reflection;
using System.Runtime.Loader;

namespace Cluster.Silo.Data.Hosting;

/// <summary>
/// Isolates a job's assembly and its dependencies from the silo and other jobs until the job ends. Assemblies that the silo has already
/// loaded are shared, so that <see cref="Cluster.Data.Mapper"/> is the same type on both sides. Files are read rather than mapped, so they
/// can be replaced while a job runs.
/// </summary>
internal sealed class JobAssemblyContext(string path) : AssemblyLoadContext(Path.GetFileNameWithoutExtension(path), isCollectible: true)
{
    private readonly AssemblyDependencyResolver _resolver = new(path);

    public Assembly LoadJob() => LoadFile(path);

    protected override Assembly? Load(AssemblyName assemblyName)
    {
        if (Default.Assemblies.Any(loaded => loaded.GetName().Name == assemblyName.Name))
            return null;

        return _resolver.ResolveAssemblyToPath(assemblyName) is { } file ? LoadFile(file) : null;
    }

    private Assembly LoadFile(string file)
    {
        using var stream = new MemoryStream(File.ReadAllBytes(file));
        return LoadFromStream(stream);
    }
}
