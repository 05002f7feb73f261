using System.ComponentModel;
using System.Diagnostics;

namespace Cluster.TestKit;

/// <summary>A small tmpfs mounted on a test folder. Needs Linux and permission to mount.</summary>
internal sealed class SmallDisk : IDisposable
{
    private readonly string _folder;

    private SmallDisk(string folder) => _folder = folder;

    private string Ballast => Path.Combine(_folder, "ballast");

    /// <summary>Mounts a disk, or returns the reason why this machine cannot.</summary>
    public static (SmallDisk? Disk, string Reason) TryMount(string folder, int megabytes)
    {
        Directory.CreateDirectory(folder);
        return Run("mount", "-t", "tmpfs", "-o", $"size={megabytes}m", "tmpfs", folder) is { } failure
            ? (null, $"No disk can be filled here, since no tmpfs can be mounted: {failure}")
            : (new SmallDisk(folder), "");
    }

    /// <summary>Uses up all free space.</summary>
    public void Fill()
    {
        using var file = new FileStream(Ballast, FileMode.Create, FileAccess.Write, FileShare.None, bufferSize: 0);
        var page = new byte[4096];
        Assert.Throws<IOException>(void () =>
        {
            while (true)
                file.Write(page);
        });
    }

    public void Free() => File.Delete(Ballast);

    public void Dispose() => Assert.Null(Run("umount", "--lazy", _folder));

    /// <summary>Runs a program and returns its error message, or null on success.</summary>
    private static string? Run(string program, params string[] arguments)
    {
        try
        {
            using var process = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardError = true })!;
            var error = process.StandardError.ReadToEnd();
            process.WaitForExit();
            return process.ExitCode == 0 ? null : error;
        }
        catch (Win32Exception failure)
        {
            return failure.Message;
        }
    }
}
