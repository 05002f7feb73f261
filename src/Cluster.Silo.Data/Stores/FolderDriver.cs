using System.Globalization;
using System.IO.Hashing;
using System.Text;
using Cluster.Formats;
using Cluster.Shared;
using Cluster.Silo.Files;
using Cluster.Silo.Storage.Log;
using Cluster.Storage;
using Microsoft.Win32.SafeHandles;

namespace Cluster.Silo.Stores;

/// <summary>A store in a folder. A file is written in the reserved subfolder, flushed, and then moved to its name.</summary>
internal sealed class FolderDriver : IStoreDriver
{
    private const int MinFreeBytes = 256 << 10;

    private static readonly TimeSpan AbandonedAfter = TimeSpan.FromDays(7);

    private readonly string _root;
    private readonly string _staging;
    private readonly PathRules _rules;
    private readonly TimeProvider _time;

    public FolderDriver(string root, IEnumerable<string> protectedPaths, TimeProvider time)
    {
        _root = Path.TrimEndingDirectorySeparator(RealPath.Of(Path.GetFullPath(root)));
        _staging = Path.Combine(_root, StoreKeys.Reserved);
        _time = time;

        // The default store is inside the data folder, which is otherwise protected.
        _rules = new PathRules(protectedPaths.Where(path => path != _root && !IsBelow(_root, path)));
    }

    public IAsyncEnumerable<StoredFile> ListAsync(string prefix, bool recursive, CancellationToken cancellationToken) =>
        List(prefix, recursive, cancellationToken).ToAsyncEnumerable();

    public Task<StoredFile?> FindAsync(string key, CancellationToken cancellationToken) =>
        Task.FromResult(IsForbidden(key) ? null : Find(key, PathOf(key)));

    public Task<Stream?> OpenAsync(StoredFile file, long offset, long length, CancellationToken cancellationToken)
    {
        var handle = TryOpen(PathOf(file.Key));
        if (handle is not null && Describe(file.Key, handle).Version == file.Version)
            return Task.FromResult<Stream?>(new VersionReader(handle, file, offset));

        handle?.Dispose();
        return Task.FromResult<Stream?>(null);
    }

    public Task<bool> PutAsync(string key, ReadOnlyMemory<byte> content, bool overwrite, CancellationToken cancellationToken) => Task.Run(
        () =>
        {
            var id = Begin(key);
            try
            {
                Write(key, id, 0, content.Span);
                return TryPublish(key, Staged(key, id), overwrite);
            }
            finally
            {
                Disk.Delete(Staged(key, id));
            }
        },
        cancellationToken);

    public bool TrySetModified(string key, DateTimeOffset time)
    {
        File.SetLastWriteTimeUtc(PathOf(key), time.UtcDateTime);
        return true;
    }

    /// <summary>
    /// Where case is ignored, another spelling would change a file that the rules for tables and programs protect by its name. A partition
    /// is exempt, because a table that was copied from Linux may have several spellings in one folder.
    /// </summary>
    public string? ProblemOf(string key)
    {
        if (IsForbidden(key))
            return $"{WindowsNames.Rule}. Choose another name.";

        return PathRules.IgnoresCase && OtherSpelling(key, name => !name.Contains('=')) is { } other
            ? $"the store has {other}, and its file system cannot tell the two names apart. Use that spelling."
            : null;
    }

    public bool TryClaimFolder(string folder) => !PathRules.IgnoresCase
        || (Directory.CreateDirectory(PathOf(folder)).Exists && OtherSpelling(folder, name => name.Contains('=')) is null);

    public Task DeleteAsync(string key, CancellationToken cancellationToken) => Task.Run(
        () => AtomicFile.Delete(PathOf(key), key.StartsWith($"{StoreKeys.Reserved}/", StringComparison.Ordinal) ? _staging : _root),
        cancellationToken);

    public Task<string> BeginAsync(string key, CancellationToken cancellationToken)
    {
        var id = Begin(key);
        var abandoned = (_time.GetUtcNow() - AbandonedAfter).UtcDateTime;
        foreach (var file in new DirectoryInfo(_staging).GetFiles().Where(file => file.Exists && file.LastWriteTimeUtc < abandoned))
            Disk.Delete(file.FullName);

        return Task.FromResult(id);
    }

    public async Task<string> PutPartAsync(
        string key, string uploadId, int number, ReadOnlyMemory<byte> content, CancellationToken cancellationToken)
    {
        await Task.Run(() => Write(key, uploadId, (number - 1L) * FileStore.PartBytes, content.Span), cancellationToken)
            .ConfigureAwait(false);
        return Tag(number, content.Length);
    }

    public Task<bool> CompleteAsync(string key, string uploadId, IReadOnlyList<string> tags, CancellationToken cancellationToken) =>
        Task.Run(() => Complete(key, uploadId, tags), cancellationToken);

    public Task AbortAsync(string key, string uploadId, CancellationToken cancellationToken) =>
        Task.Run(() => Disk.Delete(Staged(key, uploadId)), cancellationToken);

    public Task<IReadOnlyList<string>> ListUploadsAsync(string key, CancellationToken cancellationToken) =>
        Task.FromResult<IReadOnlyList<string>>(
            [.. Directory.GetFiles(_staging, $"{Hash(key)}.*", new EnumerationOptions()).Select(file => Path.GetExtension(file)[1..])]);

    /// <summary>A reader ends early when its file changes. The retry then finds the new version.</summary>
    public int? StatusOf(Exception failure) => failure switch
    {
        EndOfStreamException => 0,
        IOException disk when LogFullException.Describes(disk) => FileStore.FullStatus,
        IOException or UnauthorizedAccessException => 400,
        _ => null,
    };

    public bool IsFull
    {
        get
        {
            try
            {
                return new DriveInfo(_root).AvailableFreeSpace < MinFreeBytes;
            }
            catch (Exception e) when (e is IOException or ArgumentException or UnauthorizedAccessException)
            {
                // The folder does not exist yet, or is a share of Windows, which is no drive.
                return false;
            }
        }
    }

    /// <summary>No file can have such a key, which may also be a glob.</summary>
    private static bool IsForbidden(string key) => Disk.HasWindowsRules && key.Split('/').Any(WindowsNames.IsForbidden);

    private static string Hash(string key) => Convert.ToHexString(XxHash128.Hash(Encoding.UTF8.GetBytes(key)));

    private static string Tag(int number, long length) => string.Create(CultureInfo.InvariantCulture, $"{number}:{length}");

    /// <summary>
    /// Returns the upload's start time, which becomes the file's modification time. It is more precise than the file system's clock, so it
    /// distinguishes versions that reuse an inode, and identifies the upload that wrote a file.
    /// </summary>
    private static DateTime TimeOf(string uploadId) => new(Convert.ToInt64(uploadId[..15], 16), DateTimeKind.Utc);

    private static StoredFile Describe(string key, SafeFileHandle file)
    {
        var (length, modified) = (RandomAccess.GetLength(file), File.GetLastWriteTimeUtc(file));
        return new(key, length, modified, $"{modified.Ticks:x}-{length:x}-{FileStatus.Of(file)?.Inode:x}");
    }

    private static bool IsBelow(string path, string folder) =>
        path.StartsWith(folder.TrimEnd(Path.DirectorySeparatorChar) + Path.DirectorySeparatorChar, StringComparison.Ordinal);

    private static StoredFile? Find(string key, string path)
    {
        using var handle = TryOpen(path);
        return handle is null ? null : Describe(key, handle);
    }

    private static SafeFileHandle? TryOpen(string path)
    {
        try
        {
            // Opening a pipe would block.
            return (FileStatus.Of(path)?.IsRegular ?? (OperatingSystem.IsLinux() || File.Exists(path)))
                ? Disk.OpenShared(path)
                : null;
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
    }

    private static FileSystemInfo[] Entries(string folder)
    {
        try
        {
            return File.Exists(folder) || (OperatingSystem.IsWindows() && !Directory.Exists(folder))
                ? []
                : new DirectoryInfo(folder).GetFileSystemInfos();
        }
        catch (DirectoryNotFoundException)
        {
            return [];
        }
    }

    private IEnumerable<StoredFile> List(string prefix, bool recursive, CancellationToken cancellationToken)
    {
        var folder = prefix[..(prefix.LastIndexOf('/') + 1)];
        foreach (var entry in IsForbidden(folder) ? [] : Entries(PathOf(folder)))
        {
            cancellationToken.ThrowIfCancellationRequested();
            var key = folder + entry.Name;
            if (!key.StartsWith(prefix, StringComparison.Ordinal) || key == StoreKeys.Reserved)
                continue;

            // As for local paths, links to folders are not followed, which rules out loops.
            var found = entry is FileInfo ? Find(key, entry.FullName) is { } only ? [only] : []
                : entry.LinkTarget is not null ? []
                : recursive ? List(key + "/", recursive, cancellationToken)
                : [StoredFile.Folder(key + "/")];
            foreach (var file in found)
                yield return file;
        }
    }

    /// <summary>Finds the first name in a key that opens an entry of another name.</summary>
    private string? OtherSpelling(string key, Func<string, bool> isChecked)
    {
        var folder = _root;
        foreach (var name in key.Split('/', StringSplitOptions.RemoveEmptyEntries))
        {
            if (!Path.Exists(Path.Join(folder, name)))
                break;

            if (isChecked(name) && RealPath.NameOf(Path.Join(folder, name)) is var real && real != name)
                return real;

            folder = Path.Join(folder, name);
        }

        return null;
    }

    private string PathOf(string key)
    {
        var path = Path.TrimEndingDirectorySeparator(Path.GetFullPath(Path.Join(_root, key)));
        var real = RealPath.Of(path);
        return (real == _root || IsBelow(real, _root) ? _rules.Refusal(real) : "a link leads out of the store's folder") is { } reason
            ? throw new UnauthorizedAccessException(reason)
            : path;
    }

    private string Staged(string key, string uploadId) => uploadId.Length == 47 && uploadId.All(char.IsAsciiHexDigit)
        ? Path.Combine(_staging, $"{Hash(key)}.{uploadId}")
        : throw new IOException("the upload ID is invalid");

    private string Begin(string key)
    {
        Directory.CreateDirectory(_staging);
        var id = $"{_time.GetUtcNow().UtcTicks:x15}{Guid.NewGuid():N}";
        Disk.OpenShared(Staged(key, id), FileMode.CreateNew, FileAccess.Write).Dispose();
        return id;
    }

    private void Write(string key, string uploadId, long offset, ReadOnlySpan<byte> content)
    {
        using var file = Disk.OpenShared(Staged(key, uploadId), FileMode.Open, FileAccess.Write);
        if (offset == 0 && (BackupMarks.Match(key, content) || File.Exists(Path.Join(_root, key))))
            Disk.MakePrivate(Staged(key, uploadId));
        if (offset == 0 && content.StartsWith(BackupMarks.Signature))
            CloseBackupsIn(new DirectoryInfo(Path.GetDirectoryName(PathOf(key))!));

        RandomAccess.Write(file, content, offset);
        File.SetLastWriteTimeUtc(file, TimeOf(uploadId));
        Disk.Flush(file);
    }

    /// <summary>Releases up to 0.5.0 left backups readable, and a new backup shares their copies of tables.</summary>
    private static void CloseBackupsIn(DirectoryInfo folder)
    {
        Disk.MakePrivate(Path.Join(folder.FullName, BackupMarks.CopiesFolder));

        // A pipe has no length, and opening it would block.
        foreach (var file in folder.Exists ? folder.GetFiles().Where(file => file is { Exists: true, Length: > 0, LinkTarget: null }) : [])
        {
            try
            {
                if (IsBackup(file.Name, file.FullName))
                    Disk.MakePrivate(file.FullName);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                // The file is gone, or another program or account keeps it to itself.
            }
        }
    }

    private static bool IsBackup(string key, string path)
    {
        using var file = Disk.OpenRead(path);
        return BackupMarks.Match(key, file);
    }

    /// <summary>A file keeps the permissions of the one that it replaces, but a backup stays private.</summary>
    private bool TryPublish(string key, string staged, bool overwrite)
    {
        var path = PathOf(key);
        if (overwrite && File.Exists(path) && !IsBackup(key, staged))
            Disk.CopyAccess(path, staged);

        return AtomicFile.TryMove(staged, path, overwrite, _root);
    }

    private bool Complete(string key, string uploadId, IReadOnlyList<string> tags)
    {
        var (staged, path) = (Staged(key, uploadId), PathOf(key));
        try
        {
            // A missing or short part would leave a hole of zeros.
            var last = new FileInfo(staged).Length - ((tags.Count - 1L) * FileStore.PartBytes);
            return tags.Count > 0 && tags.SequenceEqual(tags.Select((_, i) => Tag(i + 1, i + 1 < tags.Count ? FileStore.PartBytes : last)))
                ? TryPublish(key, staged, overwrite: true)
                : throw new IOException("a part of the upload is missing or too short");
        }
        catch (FileNotFoundException)
        {
            AtomicFile.FlushFolders(path, _root);
            return Find(key, path)?.Modified == TimeOf(uploadId);
        }
    }

    /// <summary>Ends early if another program writes into the file.</summary>
    private sealed class VersionReader(SafeFileHandle handle, StoredFile file, long position) : ReadStream
    {
        public override int Read(Span<byte> buffer)
        {
            var count = RandomAccess.Read(handle, buffer, position);
            position += count;
            return Describe(file.Key, handle).Version == file.Version ? count : 0;
        }

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            cancellationToken.IsCancellationRequested ? ValueTask.FromCanceled<int>(cancellationToken) : new(Read(buffer.Span));

        protected override void Dispose(bool disposing)
        {
            handle.Dispose();
            base.Dispose(disposing);
        }
    }
}
