using Microsoft.Win32.SafeHandles;

namespace Cluster.Shared;

/// <summary>For tests: makes <see cref="Disk"/> refuse on Linux what Windows refuses. Wine allows some of it.</summary>
/// <remarks>
/// .NET takes an advisory lock on each file that it opens. That lock shows, across processes, the handles that would block a deletion.
/// </remarks>
internal static class StrictDisk
{
    public const string Variable = "CLUSTER_STRICT_FILES";

    /// <summary>EWOULDBLOCK, with which .NET reports a lock that another handle has.</summary>
    public const int Locked = 11;

    private static readonly EnumerationOptions AllFiles = new()
    {
        RecurseSubdirectories = true,
        AttributesToSkip = FileAttributes.ReparsePoint,
    };

    public static bool IsOn { get; } = OperatingSystem.IsLinux() && Environment.GetEnvironmentVariable(Variable) == "1";

    /// <summary>Marks a handle as one that does not block changes to its file.</summary>
    public static void Share(SafeFileHandle file)
    {
        if (IsOn)
            UnixFiles.Unlock(file);
    }

    public static void ThrowIfOpen(params ReadOnlySpan<string> files)
    {
        foreach (var file in IsOn ? files : [])
        {
            try
            {
                File.OpenHandle(file, FileMode.Open, FileAccess.ReadWrite, FileShare.None).Dispose();
            }
            catch (Exception e) when (e is UnauthorizedAccessException or IOException { HResult: not Locked })
            {
                // The operation itself reports a missing file or permission.
            }
        }
    }

    /// <summary>Finds shared handles in this process only.</summary>
    public static void ThrowIfAnyIsOpen(string folder, bool evenIfShared)
    {
        if (!IsOn)
            return;

        ThrowIfOpen(Directory.GetFiles(folder, "*", AllFiles));
        var inside = $"{Path.TrimEndingDirectorySeparator(Path.GetFullPath(folder))}/";
        foreach (var handle in evenIfShared ? new DirectoryInfo("/proc/self/fd").GetFileSystemInfos() : [])
        {
            if (handle.LinkTarget is { } file && file.StartsWith(inside, StringComparison.Ordinal))
                throw new IOException($"{file} is open.", Locked);
        }
    }
}
