using System.Security.Cryptography;
using Cluster.Data;
using Cluster.Shared;

namespace Cluster.Cli.Jobs;

/// <summary>
/// Uploads a user's assembly, or else copies it to a local cluster's folder. A copy is named by its content hash, so a running job's code
/// never changes.
/// </summary>
internal static class JobAssembly
{
    /// <summary>Returns the name under which the silos find the assembly.</summary>
    public static async Task<string> ShipAsync(
        CommandContext context, ClusterData data, string assembly, CancellationToken cancellationToken)
    {
        try
        {
            return await data.UploadAsync(assembly, cancellationToken);
        }
        catch (ClusterException e) when (e is not (ClusterUnreachableException or OutcomeUnknownException or AccessDeniedException)
            && context.Location.AppHost is { } local)
        {
            return CopyTo(Path.Combine(local.DataFolder, "jobs"), assembly);
        }
    }

    /// <exception cref="CommandFailedException">The file is missing or is not an assembly (exit code 2).</exception>
    public static void ThrowIfNone(string assembly)
    {
        if (!File.Exists(assembly))
        {
            throw new CommandFailedException(
                ExitCode.Usage, $"--assembly {assembly} does not exist. Build it first, then specify the path of its .dll.");
        }

        if (!IsAssembly(assembly))
        {
            throw new CommandFailedException(
                ExitCode.Usage, $"--assembly {assembly} is not a .NET assembly. Specify a .dll built by 'dotnet build'.");
        }
    }

    /// <summary>Copies the assembly and the dependencies next to it, and returns the copy's path.</summary>
    public static string CopyTo(string jobsFolder, string assembly)
    {
        var files = WithDependencies(assembly);
        var folder = Path.Combine(jobsFolder, $"{Path.GetFileNameWithoutExtension(assembly)}-{Hash(files)}");
        var copy = Path.Combine(folder, Path.GetFileName(assembly));
        if (Directory.Exists(folder))
            return copy;

        // Fill a temporary folder and rename it, so that silos never see a partial copy.
        var draft = Directory.CreateDirectory(Path.Combine(jobsFolder, $".draft-{Guid.NewGuid():N}")).FullName;
        foreach (var file in files)
            File.Copy(file, Path.Combine(draft, Path.GetFileName(file)));

        try
        {
            Disk.MoveFolder(draft, folder);
        }
        catch (IOException) when (Directory.Exists(folder))
        {
            // Another command has just copied the same content.
            Disk.DeleteFolder(draft);
        }

        return copy;
    }

    /// <summary>The assembly and its own dependencies; those of the cluster are in the silos already.</summary>
    private static List<string> WithDependencies(string assembly)
    {
        var silo = Directory.EnumerateFiles(AppContext.BaseDirectory, "*.dll").Select(Path.GetFileName)
            .ToHashSet(StringComparer.OrdinalIgnoreCase);
        var beside = Directory.EnumerateFiles(Path.GetDirectoryName(assembly)!, "*.dll")
            .Where(file => file != assembly && !silo.Contains(Path.GetFileName(file)));
        var description = Path.ChangeExtension(assembly, ".deps.json");
        return [assembly, .. beside.Order(StringComparer.Ordinal), .. File.Exists(description) ? [description] : Array.Empty<string>()];
    }

    private static string Hash(IEnumerable<string> files)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (var file in files)
            hash.AppendData(SHA256.HashData(File.ReadAllBytes(file)));

        return Convert.ToHexStringLower(hash.GetHashAndReset())[..16];
    }

    private static bool IsAssembly(string file)
    {
        try
        {
            System.Reflection.AssemblyName.GetAssemblyName(file);
            return true;
        }
        catch (BadImageFormatException)
        {
            return false;
        }
    }
}
