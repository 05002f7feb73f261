using System.Collections.Concurrent;
using System.IO.Hashing;
using Cluster.Formats;
using Cluster.Silo.Files;
using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Streams.Inputs.Files;

/// <summary>A file that a source matches now.</summary>
/// <param name="Path">Absolute.</param>
/// <param name="Key">The file's identity.</param>
/// <param name="Length">In bytes.</param>
/// <param name="Modified">When it was last written to.</param>
/// <param name="Part">The part that it belongs to; null while it has no whole record.</param>
internal sealed record FoundFile(string Path, FileKey Key, long Length, DateTime Modified, string? Part)
{
    /// <summary>Whether the file has been unmodified long enough to count as complete.</summary>
    public bool IsQuiescent { get; init; }

    /// <summary>Whether the source's path does not match it: it is a generation of a log that the path matches.</summary>
    public bool IsUnnamed { get; init; }

    /// <summary>Whether it is a generation of one of the source's logs, so that its producer writes elsewhere now.</summary>
    public bool IsRotated { get; init; }

    /// <summary>Why a file that is being written has no part yet; null if it holds no event.</summary>
    public string? Waiting { get; init; }

    /// <inheritdoc cref="InputException.NeedsOption"/>
    public bool NeedsOption { get; init; }

    /// <summary>Why a file cannot be read although nothing is left to wait for, or null.</summary>
    public string? Damage { get; init; }
}

/// <summary>
/// Lists a source's files, and assigns each to a part by its first record. That record stays the same when a log is renamed, copied or
/// compressed, whereas a new log under the old name has a different one. Files with the same first record form one part, within which
/// <see cref="FilesReader{T}"/> distinguishes them.
/// </summary>
internal sealed class FoundFiles(
    string path, string? encoding, Func<ReadOnlySpan<byte>, int, bool> isTitle, TimeProvider time, ILogger logger, FileGuard? guard)
{
    /// <summary>A part without events. It reports the files that have no part yet, or cannot be read.</summary>
    public const string WaitingPart = "waiting";

    /// <summary>The number of bytes to search for a file's first record.</summary>
    public const int HeadBytes = 16 * 1024;

    private const int SampleBytes = 1024;
    private const int MaxOfRecord = 4 * 1024;
    private const int Attempts = 3;
    private static readonly TimeSpan ListingLifetime = TimeSpan.FromSeconds(1);
    private readonly TextFormat _declared = InputFile.Guard(path, () => TextFormat.Of(encoding));
    private readonly Lock _lock = new();
    private readonly HashSet<string> _warned = [];
    private readonly RotatedLogs _rotated = new();
    private readonly ConcurrentDictionary<FileKey, (long At, long Since)> _openQuotes = [];
    private List<FoundFile> _found = [];
    private ILookup<string?, FoundFile> _parts = Array.Empty<FoundFile>().ToLookup(file => file.Part);
    private long? _scannedAt;

    /// <inheritdoc cref="LineFormat{T}.IsTable"/>
    public bool IsTable { get; init; }

    /// <inheritdoc cref="LineFormat{T}.Workbooks"/>
    public SheetChoice? Workbooks { get; init; }

    /// <inheritdoc cref="IFileSource.StreamStartedAt"/>
    public DateTimeOffset StreamStartedAt { get; set; } = DateTimeOffset.MaxValue;

    /// <inheritdoc cref="IFileSource.Globbing"/>
    public GlobOptions Globbing { get; set; }

    public static string Unfinished(string file, long line) =>
        $"Line {line} of {file} has no line feed yet. It is read once it has one, or once the file is unchanged for a minute.";

    /// <exception cref="InputException">The file is missing, unreadable or forbidden.</exception>
    public TextFile Open(string file)
    {
        // Readers also open files beside those that the source names.
        guard?.CheckRead(file);
        return TextFile.Open(file, _declared, Workbooks);
    }

    /// <summary>Returns the files by part, least recently modified first. Returns the same object while nothing changes.</summary>
    /// <param name="refresh">Whether to bypass the cached listing.</param>
    /// <param name="cancellationToken">Cancels the listing.</param>
    /// <exception cref="InputException">The source can have no files, since its folder does not exist or is not readable.</exception>
    public ILookup<string?, FoundFile> Find(bool refresh, CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            if (refresh || _scannedAt is not { } at || time.GetElapsedTime(at) >= ListingLifetime)
            {
                var found = Scan(cancellationToken);
                if (_found.Where(known => known.Part is not null).Select(known => known.Key).Except(found.Select(file => file.Key)).Any())
                {
                    // A file that is renamed while its folder is read may show under neither name.
                    found = Scan(cancellationToken);
                }

                if (!found.SequenceEqual(_found))
                    (_found, _parts) = (found, found.ToLookup(file => (file.Waiting ?? file.Damage) is null ? file.Part : WaitingPart));

                _scannedAt = time.GetTimestamp();
            }

            return _parts;
        }
    }

    /// <summary>Lists the files near a file's last path that may now have its content. Uses the folder's current entries.</summary>
    public IEnumerable<string> SuccessorsOf(FileProgress file)
    {
        var (folder, name) = (Path.GetDirectoryName(file.Path)!, Path.GetFileName(file.Path));
        var listed = _found.Select(found => found.Path).ToHashSet();
        return _rotated.Of(folder, [RotatedLogs.LogOf(name) ?? name])
            .Union(_rotated.FilesIn(folder).Where(other => other == file.Path || !listed.Contains(other)))
            .Where(other => RotatedLogs.OriginalOf(other) != file.Path && (file.MayHaveBecome(other) || FileKey.Of(other) == file.Key))
            .OrderBy(RotatedLogs.IsCompressed).ThenByDescending(File.GetLastWriteTimeUtc);
    }

    public bool HasGenerations(string log) => _rotated.Of(Path.GetDirectoryName(log)!, [Path.GetFileName(log)]).Any();

    /// <summary>Whether the log contains the other file's content, judging by samples.</summary>
    public bool HasAllOf(string log, FoundFile other)
    {
        try
        {
            using var copy = Open(other.Path);
            using var original = Open(log);
            var length = copy.Format.IsCompressed ? SampleBytes : Math.Min(SampleBytes, other.Length);
            return IsSame(0) && (copy.Format.IsCompressed || IsSame(other.Length - length));

            bool IsSame(long at) => copy.Read(at, length).AsSpan().SequenceEqual(original.Read(at, length));
        }
        catch (InputException)
        {
            // One of the files has just disappeared, which the next listing will show.
            return true;
        }
    }

    /// <summary>Whether a quote at an offset has stayed open for the file completion timeout. The timer survives a reopen.</summary>
    public bool IsOverdue(FileKey file, long at)
    {
        if (!_openQuotes.TryGetValue(file, out var open) || open.At != at)
            open = _openQuotes[file] = (at, time.GetTimestamp());

        return time.GetElapsedTime(open.Since) >= TextFile.QuiescentAfter;
    }

    /// <summary>Logs each distinct warning once.</summary>
    public void Warn(string message)
    {
        lock (_lock)
        {
            if (_warned.Add(message))
                logger.FileNoticed(message);
        }
    }

    private List<FoundFile> Scan(CancellationToken cancellationToken)
    {
        var before = _found.ToDictionary(file => file.Path);
        var found = new List<FoundFile>();
        guard?.CheckRead(path);
        var files = List(cancellationToken).Where(file => !IsBackup(file.Path)).ToList();
        guard?.CheckRead(files.Select(file => file.Path));
        var (keys, names) = (new HashSet<FileKey>(), files.Select(file => Path.GetFileName(file.Path)).ToHashSet());
        foreach (var (index, listed) in files.Concat(GenerationsOf(files)).Index())
        {
            cancellationToken.ThrowIfCancellationRequested();
            var isUnnamed = index >= files.Count;
            if (FileKey.Of(listed.Path) is not { } key || (!keys.Add(key) && isUnnamed))
                continue;

            var modified = new DateTime(listed.ModifiedTicks, DateTimeKind.Utc);
            var known = before.GetValueOrDefault(listed.Path);
            var isKnown = known?.Part is not null && (known.Key, known.Length, known.Modified) == (key, listed.Length, modified);
            var file = new FoundFile(listed.Path, key, listed.Length, modified, isKnown ? known!.Part : null)
            {
                IsQuiescent = TextFile.IsQuiescent(modified, time),
                IsUnnamed = isUnnamed,
                IsRotated = isUnnamed || (RotatedLogs.LogOf(Path.GetFileName(listed.Path)) is { } log && names.Contains(log)),
            };
            found.Add(isKnown ? file : Inspect(file));
        }

        return [.. found.OrderBy(file => file.Modified).ThenBy(file => file.Path, StringComparer.Ordinal)];

        // An editor renames a file to its backup before it writes the new one.
        bool IsBackup(string file) => file != path && RotatedLogs.OriginalOf(file) is { } original
            && (before.ContainsKey(original) || File.Exists(original));
    }

    /// <summary>The generations of the source's logs that were written to since the stream first started.</summary>
    private IEnumerable<InputFile> GenerationsOf(List<InputFile> files)
    {
        // A log that is named alone may be missing for a while after its rotation.
        var logs = Directory.Exists(path) ? [] : files.Select(file => file.Path).DefaultIfEmpty(Path.GetFullPath(path));
        return logs.GroupBy(log => Path.GetDirectoryName(log)!, log => Path.GetFileName(log))
            .SelectMany(folder => _rotated.Of(folder.Key, folder))
            .Except(files.Select(file => file.Path))
            .Select(file => new FileInfo(file))
            .Where(file => file.Exists && file.LinkTarget is null && file.LastWriteTimeUtc > StreamStartedAt)
            .Select(file => new InputFile(file.FullName, file.Length, file.LastWriteTimeUtc.Ticks));
    }

    private IReadOnlyList<InputFile> List(CancellationToken cancellationToken)
    {
        if (!Path.IsPathFullyQualified(path))
        {
            throw new InputException(
                $"The input '{path}' is not an absolute path. Silos have their own working directories, so specify the full path.");
        }

        for (var attempt = 1; ; attempt++)
        {
            try
            {
                var listed = InputListing.List(path, Globbing, cancellationToken);
                if (listed.Count == 0)
                    ThrowIfNoFolder();

                return IsTable ? [.. listed.Where(file => DataFiles.IsData(Path.GetFullPath(path), file.Path))] : listed;
            }
            catch (InputException e) when (e.InnerException is null && new FileInfo(path).LinkTarget is not null && !Directory.Exists(path))
            {
                // A link to the current log leads nowhere while the log is rotated.
                return [];
            }
            catch (InputException e)
                when (attempt < Attempts && e.InnerException is null or FileNotFoundException or DirectoryNotFoundException)
            {
                // A listed file disappeared a moment later, which is normal during rotation.
            }
        }
    }

    private void ThrowIfNoFolder()
    {
        var folder = Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));
        if (!Directory.Exists(folder))
        {
            do
                folder = Path.GetDirectoryName(folder) ?? folder;
            while (Glob.HasWildcards(folder));
        }

        if (!Directory.Exists(folder))
        {
            throw new InputException(
                $"The folder {folder} of the input {path} does not exist on this silo. "
                + $"Create it, or mount it under the same path on all silos.");
        }
    }

    /// <summary>A hash of the first record, or null if that record is incomplete.</summary>
    /// <exception cref="InputException">The file cannot be read.</exception>
    public string? PartOf(TextFile text) => PartOf(text, out _);

    private string? PartOf(TextFile text, out string? waiting)
    {
        waiting = null;
        var head = text.Read(0, HeadBytes).AsSpan();
        var isFull = head.Length == HeadBytes;
        if (isFull && !head.ContainsAnyExcept((byte)0))
        {
            throw new InputException(
                $"The file {text.Path} begins with a hole: it was truncated while a program kept writing after its old end. "
                + "Let the program open it for appending.");
        }

        head = head[Math.Min(head.Length, text.Format.MarkBytes)..];
        for (var number = 0; ; number++)
        {
            var end = LineFeeds.EndOfFirst(head, text.Format.LineFeed);
            if (end > 0 && isTitle(head[..end], number))
            {
                head = head[end..];
                continue;
            }

            var cannotGrow = isFull || head.Length >= MaxOfRecord || text.Format.IsCompressed;
            var hasEnded = end > 0 || cannotGrow;
            var isWhole = hasEnded || (!head.IsEmpty && text.IsQuiescent(time));
            var record = (end > 0 ? head[..end] : head).TrimEnd("\0\r\n"u8);
            waiting = isWhole || head.IsEmpty ? null : Unfinished(text.Path, number + 1);
            return isWhole ? Convert.ToHexStringLower(XxHash128.Hash(record[..Math.Min(record.Length, MaxOfRecord)])) : null;
        }
    }

    private FoundFile Inspect(FoundFile file)
    {
        try
        {
            using var text = Open(file.Path);
            return file with { Part = PartOf(text, out var waiting), Waiting = waiting };
        }
        catch (InputException e)
        {
            // A file that is still being written may become readable, unless its format is the cause. A deleted file is ignored.
            var exists = File.Exists(file.Path);
            var mayGrow = exists && !file.IsQuiescent;
            var mayBeRead = mayGrow && (e.InnerException is not null || RotatedLogs.IsCompressed(file.Path));
            if (mayBeRead || e.NeedsOption)
                return file with { Waiting = e.Message, NeedsOption = e.NeedsOption };

            // The stream has followed such a log under its earlier names, and reports a gap if it missed its end.
            var wasFollowed = RotatedLogs.HasOtherCompression(file.Path) && RotatedLogs.IsGeneration(file.Path)
                && file.Modified > StreamStartedAt;
            return file with { Damage = exists && !wasFollowed ? e.Message : null };
        }
    }
}
