using System.Collections.Concurrent;
using System.Net;
using System.Reflection;
using System.Runtime.Loader;
using Cluster.Data.Uploads;
using Cluster.Silo.Data.Hosting;
using Cluster.Silo.Data.Messages;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Cluster.Silo.Data.Uploads;

/// <summary>Decides whether this silo runs uploaded code, and fetches it.</summary>
internal sealed class SiloUploads(
    BuildStore store, IOptions<ClusterDataOptions> options, IOptions<EndpointOptions> endpoints, ILocalSiloDetails silo)
{
    /// <summary>The files of the silo's program and of its frameworks, by assembly name.</summary>
    private static readonly ILookup<string, string> Program = ((string?)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES") ?? "")
        .Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries)
        .ToLookup(path => Path.GetFileNameWithoutExtension(path), StringComparer.OrdinalIgnoreCase);

    private static readonly ConcurrentDictionary<string, LocalAssembly> Opened = [];
    private readonly ConcurrentDictionary<string, bool> _foreignBuilds = [];
    private volatile Fetched? _last;

    /// <summary>Why this silo refuses to accept and run uploads, or null if it allows them.</summary>
    public string? Refusal => RefusalOf(silo.Name, options.Value.AllowUploads, endpoints.Value);

    public static string? RefusalOf(string silo, bool? allowed, EndpointOptions endpoints)
    {
        const string Setting = $"{ClusterDataOptions.SectionName}:{nameof(ClusterDataOptions.AllowUploads)}";
        var isLocal = IsLoopback(endpoints.SiloListeningEndpoint) && IsLoopback(endpoints.GatewayListeningEndpoint);
        return allowed ?? isLocal
            ? null
            : $"The silo {silo} runs no uploaded code, because {(allowed is null ? "it listens beyond loopback" : $"{Setting} is false")}. "
                + $"To let clients run code with the silos' rights, set {Setting} to true on all silos.";

        bool IsLoopback(IPEndPoint? listening) =>
            (listening?.Address ?? endpoints.AdvertisedIPAddress) is { } address && IPAddress.IsLoopback(address);
    }

    /// <summary>This silo's answer to an offer.</summary>
    public UploadTerms Answer(PackageAssembly[] packages) =>
        Refusal is { } refusal ? new(refusal, []) : new(null, [.. packages.Where(Lacks).Select(package => package.Name)]);

    /// <summary>The build that a job or stream names; null if it names a file in the folder, or nothing.</summary>
    /// <exception cref="JobCodeException">This silo runs no uploads, or the build is missing or damaged.</exception>
    /// <exception cref="OrleansException">The storage failed; a later call may succeed.</exception>
    public async Task<UploadedBuild?> FetchAsync(string? assembly)
    {
        if (!Builds.IsName(assembly))
            return null;

        if (Refusal is { } refusal)
            throw new JobCodeException(nameof(JobSpec.Assembly), $"The assembly {assembly} is refused. {refusal}");

        // A build that was swept must fail here as it does on the other silos.
        if (_last is { } last && last.Name == assembly && await ReadAsync(assembly, () => store.FindAsync(assembly)) is not null)
            return last.Build;

        _last = null;
        var build = await ReadAsync(assembly, () => store.ReadAsync(assembly, IsOwn));

        // A name is the hash of its build, and each job loads it several times. Only a worker keeps it, because an idle worker ends.
        if (MemoryShares.Current.IsWorker)
            _last = new(assembly, build);

        return build;
    }

    /// <summary>
    /// Whether this silo may load an assembly that is no part of its own program. Also true if it is missing, because it may arrive later.
    /// </summary>
    /// <exception cref="OrleansException">The storage failed; a later call may succeed.</exception>
    public async ValueTask<bool> IsForeignAsync(string assembly)
    {
        if (!Builds.IsName(assembly))
            return options.Value.JobAssemblies is { Length: > 0 } && !await Task.Run(() => IsLoaded(assembly));

        if (Refusal is not null)
            return false;

        if (_foreignBuilds.TryGetValue(assembly, out var known))
            return known;

        var files = await ReadAsync(assembly, () => store.FindAsync(assembly));
        return files is null || (_foreignBuilds[assembly] = !files.All(IsOwn));
    }

    private bool IsLoaded(string file)
    {
        try
        {
            var module = new LocalAssembly(JobCode.AllowedPath(file, options.Value)).Module;
            return AssemblyLoadContext.Default.Assemblies.Any(loaded => loaded.ManifestModule.ModuleVersionId == module);
        }
        catch (Exception e) when (e is JobCodeException or IOException or UnauthorizedAccessException or BadImageFormatException)
        {
            // Loading it reports the cause.
            return false;
        }
    }

    private static async Task<T> ReadAsync<T>(string assembly, Func<Task<T>> read)
    {
        try
        {
            return await Task.Run(read);
        }
        catch (Exception e) when (e is not JobCodeException)
        {
            // Each storage provider has exceptions of its own, which other silos and clients may not know.
            throw new OrleansException($"The assembly {assembly} cannot be read from grain storage now: {e.Message}");
        }
    }

    private static bool Lacks(PackageAssembly package) =>
        Builds.IsShared(package.Name) ? !Program.Contains(package.Name) : Own(package.Name)?.Version != package.Version;

    /// <summary>Also checks the loaded assembly, because the file may have been rebuilt while the silo was running.</summary>
    private static bool IsOwn(BuildFile file) => Own(file.Name)?.Module == file.Module
        && Assembly.Load(new AssemblyName { Name = file.Name }).ManifestModule.ModuleVersionId == file.Module;

    private static LocalAssembly? Own(string name) =>
        Program[name].FirstOrDefault(File.Exists) is { } path ? Opened.GetOrAdd(path, _ => new LocalAssembly(path)) : null;

    private sealed record Fetched(string Name, UploadedBuild Build);
}
