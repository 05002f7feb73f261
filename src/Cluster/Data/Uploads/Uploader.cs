using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.Loader;
using System.Text.Json;
using Cluster.Messaging.Hosting;

namespace Cluster.Data.Uploads;

/// <summary>Uploads a client's assemblies, without those that the silos have or have stored.</summary>
internal sealed class Uploader(IGrainFactory grains)
{
    /// <summary>The files of loaded assemblies, cached by their module version IDs.</summary>
    private static readonly ConcurrentDictionary<string, List<LocalAssembly>> Programs = [];

    /// <summary>Uploads the assemblies of a plan. If the silos refuse, the result names the first one's file in their folder.</summary>
    public async Task<ShippedCode> ShipAsync(IReadOnlyList<Assembly> assemblies, CancellationToken cancellationToken)
    {
        if (assemblies is not [var first, ..])
            return new ShippedCode(null, null);

        try
        {
            var key = string.Join(' ', assemblies.Select(assembly => assembly.ManifestModule.ModuleVersionId));
            var name = await UploadAsync(() => Programs.GetOrAdd(key, _ => FilesOf(assemblies)), cancellationToken).ConfigureAwait(false);
            return new ShippedCode(name, null);
        }
        catch (ClusterException e) when (e is UploadRefusedException or AccessDeniedException)
        {
            var file = first.Location is { Length: > 0 } location ? Path.GetFileName(location) : $"{first.GetName().Name}.dll";
            return new ShippedCode(file, e.Message);
        }
    }

    /// <summary>Uploads a build, and returns its name.</summary>
    /// <exception cref="UploadRefusedException">The silos do not accept uploads, or the files cannot be read.</exception>
    /// <exception cref="AccessDeniedException">This program lacks the developer role.</exception>
    public async Task<string> UploadAsync(Func<List<LocalAssembly>> open, CancellationToken cancellationToken)
    {
        var (grain, assemblies) = (grains.GetGrain<IUploadGrain>(0), Reading(open));
        PackageAssembly[] packages =
            [.. assemblies.Where(each => each.IsPackage).Select(each => new PackageAssembly(each.Name, each.Version))];
        var terms = await grain.OfferAsync(packages, cancellationToken).ConfigureAwait(false);
        if (terms.Refusal is not null)
            throw new UploadRefusedException(terms.Refusal);

        assemblies = assemblies.FindAll(assembly => !assembly.IsPackage || terms.Lacking.Contains(assembly.Name));
        var files = Reading(() => assemblies.Select(assembly => assembly.Describe()).ToArray());
        if (files.Sum(file => (long)file.Length) > Builds.MaxBytes)
        {
            throw new UploadRefusedException(
                $"{files[0].Name} and the assemblies that it references exceed {Builds.MaxBytes >> 20} MiB. "
                + "Move its functions into a project with fewer references.");
        }

        var missing = await grain.BeginAsync(files, MessageLimit.Of(grains).PieceBytes, cancellationToken).ConfigureAwait(false);
        foreach (var (assembly, file) in assemblies.Zip(files).Where(pair => missing.ContainsKey(pair.Second.Hash)))
        {
            foreach (var (number, piece) in Reading(assembly.Read).Chunk(missing[file.Hash]).Index())
                await grain.WriteAsync(file.Hash, number, piece, cancellationToken).ConfigureAwait(false);

            if (!await grain.VerifyAsync(file.Hash, cancellationToken).ConfigureAwait(false))
                throw new ClusterException($"The upload of {file.Name} does not have the hash of its file. Start the program again.");
        }

        return Builds.NameOf(files);
    }

    private static List<LocalAssembly> FilesOf(IReadOnlyList<Assembly> assemblies)
    {
        if (assemblies.FirstOrDefault(assembly => assembly.Location.Length == 0) is { } unsaved)
        {
            throw new IOException(
                $"{unsaved.GetName().Name} has no file, as in a script or a single-file program. Publish it as a folder.");
        }

        var files = LocalAssembly.WithReferences([.. assemblies.Select(assembly => assembly.Location)]);
        foreach (var loaded in AssemblyLoadContext.GetLoadContext(assemblies[0])!.Assemblies.Where(loaded => !loaded.IsDynamic))
        {
            var name = loaded.GetName().Name;
            files.Find(file => !file.IsPackage && file.Name == name)?.ThrowIfNot(loaded.ManifestModule.ModuleVersionId);
        }

        return files;
    }

    private static T Reading<T>(Func<T> read)
    {
        try
        {
            return read();
        }
        catch (Exception e) when (
            e is IOException or UnauthorizedAccessException or BadImageFormatException or InvalidOperationException or JsonException)
        {
            throw new UploadRefusedException($"The assemblies cannot be read: {e.Message}");
        }
    }

    private sealed class UploadRefusedException(string message) : ClusterException(message);
}

/// <summary>Where the silos find the code of a plan.</summary>
/// <param name="Assembly">An uploaded build, a file in the silos' folder, or null if the plan has no code of the user's.</param>
/// <param name="Refusal">Why the code was not uploaded, or null.</param>
internal sealed record ShippedCode(string? Assembly, string? Refusal)
{
    /// <summary>Whether the upload was refused and loading from the folder failed too.</summary>
    public bool Explains(Exception failure) => Refusal is not null && failure.Message.Contains(": The assembly ", StringComparison.Ordinal);

    public string Explain(Exception failure) => $"{failure.Message} It was not uploaded either: {Refusal}";
}
