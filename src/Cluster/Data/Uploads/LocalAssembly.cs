using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using System.Runtime.Loader;
using System.Text.Json;
using Cluster.Client;

namespace Cluster.Data.Uploads;

/// <summary>An assembly's file on this machine, as it was when it was opened.</summary>
internal sealed class LocalAssembly
{
    private static readonly Lazy<HashSet<string>> ProgramPackages =
        new(() => [.. Directory.EnumerateFiles(AppContext.BaseDirectory, "*.deps.json").SelectMany(PackagesOf), .. OwnAssemblies.OfSilo]);

    private readonly string _path;
    private readonly string[] _references;
    private BuildFile? _file;

    /// <exception cref="BadImageFormatException">The file is not an assembly.</exception>
    public LocalAssembly(string path)
    {
        using var file = new PEReader(File.OpenRead(path));
        if (!file.HasMetadata || file.GetMetadataReader() is not { IsAssembly: true } metadata)
            throw new BadImageFormatException($"{path} is not a .NET assembly.");

        var definition = metadata.GetAssemblyDefinition();
        (_path, Name, Version, Module) = (path, metadata.GetString(definition.Name), definition.Version, ModuleOf(file));
        _references = [.. metadata.AssemblyReferences.Select(other => metadata.GetString(metadata.GetAssemblyReference(other).Name))];
    }

    public string Name { get; }

    public Version Version { get; }

    /// <summary>The module version ID, which identifies this build.</summary>
    public Guid Module { get; }

    /// <summary>Whether a silo may use its own copy. User projects are always uploaded, because a silo's copy may be rebuilt.</summary>
    public bool IsPackage { get; private set; }

    /// <summary>Whether an assembly of this program comes from .NET or a package, and not from one of the user's projects.</summary>
    public static bool IsLibrary(Assembly assembly) =>
        Pipelines.PlanWriter.IsPlatform(assembly) || ProgramPackages.Value.Contains(assembly.GetName().Name!);

    /// <summary>The first assembly, then the others and all that they reference outside .NET's shared frameworks.</summary>
    public static List<LocalAssembly> WithReferences(IReadOnlyList<string> paths)
    {
        var resolver = new AssemblyDependencyResolver(paths[0]);
        var folder = Path.GetDirectoryName(paths[0])!;
        var packages = Directory.EnumerateFiles(folder, "*.deps.json").SelectMany(PackagesOf).ToHashSet();
        List<LocalAssembly> found = [.. paths.Select(path => new LocalAssembly(path))];
        HashSet<string> seen = [typeof(LocalAssembly).Assembly.GetName().Name!, .. found.Select(assembly => assembly.Name)];
        for (var i = 0; i < found.Count; i++)
        {
            foreach (var name in found[i]._references.Where(seen.Add))
            {
                var path = resolver.ResolveAssemblyToPath(new AssemblyName { Name = name }) ?? Path.Combine(folder, $"{name}.dll");
                if (File.Exists(path))
                    found.Add(new LocalAssembly(path) { IsPackage = packages.Contains(name) || Builds.IsShared(name) });
            }
        }

        return [found[0], .. found.Skip(1).OrderBy(assembly => assembly.Name, StringComparer.Ordinal)];
    }

    public BuildFile Describe()
    {
        if (_file is null)
        {
            var content = Read();
            _file = new BuildFile(Name, Module, BuildFile.HashOf(content), content.Length);
        }

        return _file;
    }

    /// <exception cref="IOException">The file was replaced by another build.</exception>
    public byte[] Read()
    {
        var content = File.ReadAllBytes(_path);
        using var file = new PEReader(new MemoryStream(content));
        ThrowIfNot(ModuleOf(file));
        return content;
    }

    /// <exception cref="IOException">The assembly is another build.</exception>
    public void ThrowIfNot(Guid module)
    {
        if (module != Module)
            throw new IOException($"{_path} was rebuilt after this program had started. Start the program again.");
    }

    private static Guid ModuleOf(PEReader file)
    {
        var metadata = file.GetMetadataReader();
        return metadata.GetGuid(metadata.GetModuleDefinition().Mvid);
    }

    /// <summary>The names of the assemblies that a <c>.deps.json</c> file takes from NuGet packages.</summary>
    private static List<string> PackagesOf(string dependencies)
    {
        using var stream = File.OpenRead(dependencies);
        var file = JsonSerializer.Deserialize<Dependencies>(stream, JsonSerializerOptions.Web);
        return
        [
            .. from target in file?.Targets ?? []
               from library in target.Value
               where file!.Libraries?.GetValueOrDefault(library.Key)?.Type == "package"
               from asset in library.Value.Runtime ?? []
               select Path.GetFileNameWithoutExtension(asset.Key),
        ];
    }

    private sealed record Dependencies(Dictionary<string, Dictionary<string, Library>>? Targets, Dictionary<string, Library>? Libraries);

    private sealed record Library(string? Type, Dictionary<string, JsonElement>? Runtime);
}
