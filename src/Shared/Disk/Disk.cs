using System.Diagnostics;
using Microsoft.Win32.SafeHandles;

namespace Cluster.Shared;

/// <summary>
/// Renames, deletes and flushes files by rules that hold on every system. The banned-API analyzer keeps other code from doing so itself.
/// </summary>
/// <remarks>
/// On Windows, an open file blocks the rename of its folder. It blocks its own rename, replacement and deletion too, unless it was opened
/// with <see cref="OpenShared"/>. A virus scanner holds files for a moment, so a blocked operation is repeated for a while, and then throws
/// a <see cref="FileInUseException"/>.
/// </remarks>
internal static class Disk
{
    private static readonly TimeSpan InUseTimeout = TimeSpan.FromSeconds(3);

    /// <summary>A Windows drive keeps its rules under WSL.</summary>
    private static readonly bool MayBeInUse = HasWindowsRules || Environment.GetEnvironmentVariable("WSL_DISTRO_NAME") is not null;

    /// <summary>Whether open files block changes, and <see cref="WindowsNames"/> limits names.</summary>
    public static bool HasWindowsRules => OperatingSystem.IsWindows() || StrictDisk.IsOn;

    /// <summary>Opens a file that others may meanwhile write, rename, replace or delete.</summary>
    public static SafeFileHandle OpenShared(
        string path, FileMode mode = FileMode.Open, FileAccess access = FileAccess.Read, FileOptions options = FileOptions.None)
    {
        SafeFileHandle? file = null;
        Repeat(path, () => file = File.OpenHandle(path, mode, access, FileShare.ReadWrite | FileShare.Delete, options), isOpening: true);
        StrictDisk.Share(file!);
        return file!;
    }

    /// <summary>Opens a file for reading without a buffer, as <see cref="OpenShared"/> does.</summary>
    public static FileStream OpenRead(string path, FileOptions options = FileOptions.None) =>
        new(OpenShared(path, options: options), FileAccess.Read, bufferSize: 0);

    /// <summary>Reads a file that another process may replace at any time.</summary>
    public static string ReadText(string path)
    {
        using var reader = new StreamReader(OpenRead(path));
        return reader.ReadToEnd();
    }

    /// <summary>Opens a file that only this account can read, if this call creates it.</summary>
    public static FileStream CreatePrivate(string path, FileMode mode = FileMode.CreateNew) => OperatingSystem.IsWindows()
        ? WindowsFiles.CreatePrivate(path, mode)
        : new(path, new FileStreamOptions
        {
            Mode = mode,
            Access = FileAccess.ReadWrite,
            UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite,
        });

    /// <summary>Creates a folder unless it exists, and closes it to other accounts. Returns its path.</summary>
    public static string CreatePrivateFolder(string path)
    {
        Directory.CreateDirectory(path);
        MakePrivate(path);
        return path;
    }

    /// <summary>Closes a file or a folder to other accounts, if it exists.</summary>
    public static void MakePrivate(string path) => ChangeAccess(path, () =>
    {
        if (OperatingSystem.IsWindows())
            WindowsAccess.MakePrivate(path);
        else
            UnixAccess.MakePrivate(path);
    });

    /// <summary>Opens an empty file, without a buffer, for <see cref="ReplaceContent"/>. It is private if the target exists.</summary>
    public static FileStream CreateDraft(string path, string target)
    {
        if (File.Exists(target))
            CreatePrivate(path, FileMode.Create).Dispose();

        return new(path, FileMode.Create, FileAccess.ReadWrite, FileShare.Read, bufferSize: 0);
    }

    /// <summary>Replaces a user's file as <see cref="Replace"/> does, and keeps its permissions.</summary>
    public static void ReplaceContent(string draft, string target)
    {
        CopyAccess(target, draft);
        Replace(draft, target);
    }

    /// <summary>Gives a file the permissions of another, if that exists.</summary>
    public static void CopyAccess(string model, string path) => ChangeAccess(model, () =>
    {
        if (OperatingSystem.IsWindows())
            WindowsAccess.Copy(model, path);
        else
            UnixAccess.Copy(model, path);
    });

    /// <summary>Renames a file atomically, over any file of the new name. Of several callers with one source, only one succeeds.</summary>
    public static void Replace(string source, string target) => Repeat(WindowsNames.Checked(target), () =>
    {
        StrictDisk.ThrowIfOpen(source, target);
        if (OperatingSystem.IsWindows())
            WindowsFiles.Rename(source, target, overwrite: true);
        else
            File.Move(source, target, overwrite: true);
    });

    /// <summary>Renames a file unless the new name is taken. Of several callers with one target, only one succeeds.</summary>
    public static bool TryMove(string source, string target)
    {
        var isMoved = false;
        Repeat(WindowsNames.Checked(target), () =>
        {
            StrictDisk.ThrowIfOpen(source);

            // On Unix, File.Move checks for the target and then renames, so two racing writers can both succeed.
            if (OperatingSystem.IsWindows())
                isMoved = WindowsFiles.Rename(source, target, overwrite: false);
            else if (isMoved = UnixFiles.TryLink(source, target))
                File.Delete(source);
        });
        return isMoved;
    }

    /// <summary>Gives a file a second name on the same volume.</summary>
    public static void Link(string existing, string created) => Repeat(WindowsNames.Checked(created), () =>
    {
        if (OperatingSystem.IsWindows())
            WindowsFiles.Link(existing, created);
        else if (!UnixFiles.TryLink(existing, created))
            throw new IOException($"{created} exists already.");
    });

    /// <summary>Renames a folder in which no file is open.</summary>
    public static void MoveFolder(string source, string target) => Repeat(source, () =>
    {
        StrictDisk.ThrowIfAnyIsOpen(source, evenIfShared: true);
        Directory.Move(source, WindowsNames.Checked(target));
    });

    /// <summary>Deletes a file if it exists.</summary>
    /// <exception cref="DirectoryNotFoundException">Its folder does not exist.</exception>
    public static void Delete(string path) => Repeat(path, () =>
    {
        StrictDisk.ThrowIfOpen(path);
        File.Delete(path);
    });

    /// <summary>Deletes a folder with all that it holds, if it exists.</summary>
    public static void DeleteFolder(string folder) => Repeat(folder, () =>
    {
        try
        {
            StrictDisk.ThrowIfAnyIsOpen(folder, evenIfShared: false);
            Directory.Delete(folder, recursive: true);
        }
        catch (DirectoryNotFoundException)
        {
            // It is gone already, or another process is deleting it too.
        }
    });

    /// <summary>Deletes a folder if it is empty and not in use. Does not wait.</summary>
    public static bool TryDeleteEmptyFolder(string folder)
    {
        try
        {
            Directory.Delete(folder);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    /// <summary>Makes a file's content survive a power failure.</summary>
    public static void Flush(FileStream file) => file.Flush(flushToDisk: true);

    /// <inheritdoc cref="Flush(FileStream)"/>
    public static void Flush(SafeFileHandle file) => RandomAccess.FlushToDisk(file);

    /// <summary>Flushes a file without its times, which is about a third cheaper on Linux.</summary>
    public static void FlushData(SafeFileHandle file, string path)
    {
        if (OperatingSystem.IsLinux())
            UnixFiles.FlushData(file, path);
        else
            RandomAccess.FlushToDisk(file);
    }

    /// <summary>Makes the renames and deletions in a folder survive a power failure.</summary>
    /// <param name="folder">The folder.</param>
    /// <param name="isRequired">Whether a Unix file system that cannot flush folders is an error, too.</param>
    /// <exception cref="DirectoryNotFoundException">The folder does not exist.</exception>
    public static void FlushFolder(string folder, bool isRequired = false)
    {
        if (OperatingSystem.IsWindows())
            WindowsFiles.FlushFolder(folder);
        else
            UnixFiles.FlushFolder(folder, isRequired);
    }

    private static void ChangeAccess(string existing, Action change)
    {
        try
        {
            if (Path.Exists(existing))
                change();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or NotSupportedException)
        {
            // The file is gone, its file system has no permissions, or another account owns it, as with a volume in Kubernetes.
        }
    }

    private static void Repeat(string path, Action operation, bool isOpening = false)
    {
        var start = Stopwatch.GetTimestamp();
        for (var pause = 1; ; pause = Math.Min(2 * pause, 100))
        {
            try
            {
                operation();
                return;
            }
            catch (Exception e) when (MayBeInUse && IsInUse(e))
            {
                if (Stopwatch.GetElapsedTime(start) > InUseTimeout)
                    throw new FileInUseException(path, e);

                Thread.Sleep(pause);
            }
        }

        // Windows reports an open target as it reports a missing permission.
        bool IsInUse(Exception e) => e is UnauthorizedAccessException
            ? !isOpening
            : e.HResult is WindowsFiles.AccessDenied or WindowsFiles.SharingViolation or WindowsFiles.FolderNotEmpty or StrictDisk.Locked;
    }
}

/// <summary>A file stayed open in another program. Nothing was changed.</summary>
internal sealed class FileInUseException(string path, Exception cause) : IOException(
    $"{path} is open in another program, or this account may not change it. Close that program, or exclude the folder from the virus "
    + "scanner, and try again.",
    cause);
