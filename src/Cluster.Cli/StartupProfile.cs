using System.Runtime.Loader;
using Cluster.Shared;

namespace Cluster.Cli;

/// <summary>Lets a second processor compile the methods that the previous <c>register get</c> used, which is most of its time.</summary>
/// <remarks>The runtime overwrites its profile in place, and can crash on a torn one. So each process works on its own copy.</remarks>
internal sealed class StartupProfile(string shared, string own) : IDisposable
{
    /// <summary>Returns null for other commands, and if the user has no folder to write to.</summary>
    public static StartupProfile? Start(string[] args)
    {
        var home = Environment.GetFolderPath(Environment.SpecialFolder.LocalApplicationData);
        if (args is not ["register", "get", ..] || home.Length == 0)
            return null;

        try
        {
            var folder = Directory.CreateDirectory(Path.Combine(home, "cluster")).FullName;
            var (shared, own) = (Path.Combine(folder, "register-get.profile"), Path.GetRandomFileName());
            if (File.Exists(shared))
                File.Copy(shared, Path.Combine(folder, own));

            AssemblyLoadContext.Default.SetProfileOptimizationRoot(folder);
            AssemblyLoadContext.Default.StartProfileOptimization(own);
            return new(shared, Path.Combine(folder, own));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    public void Dispose()
    {
        // Ends the recording, and writes it.
        AssemblyLoadContext.Default.StartProfileOptimization(null);
        try
        {
            Disk.Replace(own, shared);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The runtime records nothing on a single processor. Without a profile, the command is only slower.
        }
    }
}
