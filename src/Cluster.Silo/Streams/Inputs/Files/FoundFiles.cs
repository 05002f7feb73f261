using System.IO.Hashing;
using System.Text;
using Cluster.Data;
using Cluster.Formats;
using Cluster.Silo.Files;
using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Streams.Inputs.Files;

/// <summary>A file that a source matches now.</summary>
/// <param name="Path">Absolute.</param>
/// <param name="Key">Which file it is.</param>
/// <param name="Length">In bytes.</param>
/// <param name="Modified">When it was last written to.</param>
/// <param name="Part">The part that it belongs to; null while it has no whole record.</param>
internal sealed record FoundFile(string Path, FileKey Key, long Length, DateTime Modified, string? Part);

/// <summary>
/// Finds the files of a source, and tells by its first record which part of the source a file is. The first record stays when a log is renamed, copied or compressed, and the one that is
/// begun under its name has another. Files that begin alike are one part, in which <see cref="FilesReader{T}"/> tells them apart.
/// </summary>
internal sealed class FoundFiles(
    string path, string? encoding, Func<ReadOnlySpan<byte>, int, bool> isTitle, TimeProvider time, ILogger logger, FileGuard? guard)
{
    private const int HeadBytes = 16 * 1024;
    private const int MostOfRecord = 4 * 1024;
    private const int Attempts = 3;
    private static readonly TimeSpan FreshFor = TimeSpan.FromSeconds(1);
    private readonly Lock _lock = new();
    private readonly HashSet<string> _warned = [];
    private IReadOnlyList<FoundFile> _found = [];
    private long? _lookedAt;

    /// <summary>What files are in that have no byte-order mark; null when it is to be told from the bytes.</summary>
    public Encoding? Encoding { get; } = encoding is null
        ? null
        : TextEncodings.Find(encoding) ?? throw new InputException($"This silo does not know the encoding '{encoding}'. Use a name of .NET's or Python's, as windows-1252.");

    /// <inheritdoc cref="LineFormat{T}.IsTable"/>
    public bool IsTable { get; init; }

    /// <inheritdoc cref="LineFormat{T}.Workbooks"/>
    public SheetChoice? Workbooks { get; init; }

    /// <exception cref="InputException">The file is gone, cannot be read, or is no text.</exception>
    public TextFile Open(string file) => TextFile.Open(file, Encoding, Workbooks);

    /// <summary>The files, those first that rest the longest. The same list again as long as nothing has changed.</summary>
    /// <param name="anew">Whether to look even if somebody else looked just before.</param>
    /// <param name="cancellationToken">Stops the looking.</param>
    /// <exception cref="InputException">The source can have no files, since its folder does not exist or is not readable.</exception>
    public IReadOnlyList<FoundFile> Find(bool anew, CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            if (anew || _lookedAt is not { } at || time.GetElapsedTime(at) >= FreshFor)
            {
                var found = Look(cancellationToken);
                if (_found.Where(known => known.Part is not null).Select(known => known.Key).Except(found.Select(file => file.Key)).Any())
                {
                    // A file that is renamed while its folder is read may show under neither name.
                    found = Look(cancellationToken);
                }

                _found = found.SequenceEqual(_found) ? _found : found;
                _lookedAt = time.GetTimestamp();
            }

            return _found;
        }
    }

    /// <summary>Warns of something once, however often it is found.</summary>
    public void Warn(string message)
    {
        lock (_lock)
        {
            if (_warned.Add(message))
            {
                logger.FileNoticed(message);
            }
        }
    }

    private List<FoundFile> Look(CancellationToken cancellationToken)
    {
        var before = _found.ToDictionary(file => file.Path);
        var found = new List<FoundFile>();
        guard?.CheckRead(path);
        var files = List(cancellationToken);
        guard?.CheckRead(files.Select(file => file.Path));
        foreach (var listed in files)
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (FileKey.Of(listed.Path) is not { } key)
            {
                continue;
            }

            var modified = new DateTime(listed.ModifiedTicks, DateTimeKind.Utc);
            var known = before.GetValueOrDefault(listed.Path);
            var isKnown = known?.Part is not null && known.Key == key && known.Length == listed.Length && known.Modified == modified;
            found.Add(new FoundFile(listed.Path, key, listed.Length, modified, isKnown ? known!.Part : PartOf(listed.Path)));
        }

        return [.. found.OrderBy(file => file.Modified).ThenBy(file => file.Path, StringComparer.Ordinal)];
    }

    private IReadOnlyList<InputFile> List(CancellationToken cancellationToken)
    {
        if (!Path.IsPathFullyQualified(path))
        {
            throw new InputException($"The input '{path}' is not an absolute path. Silos have working directories of their own, so give the whole path.");
        }

        for (var attempt = 1; ; attempt++)
        {
            try
            {
                var listed = InputListing.List([path], cancellationToken);
                return IsTable ? [.. listed.Where(file => DataFiles.IsData(Path.GetFullPath(path), file.Path))] : listed;
            }
            catch (InputException e) when (e.InnerException is null or FileNotFoundException or DirectoryNotFoundException)
            {
                if (IsEmpty(cancellationToken))
                {
                    return [];
                }

                // Something was listed that was gone a moment later, as it happens where files are rotated.
                if (attempt == Attempts)
                {
                    throw;
                }
            }
        }
    }

    /// <summary>Whether there is a place for files, but none.</summary>
    private bool IsEmpty(CancellationToken cancellationToken)
    {
        var folder = Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));
        if (!Directory.Exists(folder))
        {
            do
            {
                folder = Path.GetDirectoryName(folder) ?? folder;
            }
            while (folder.AsSpan().ContainsAny('*', '?'));
        }

        if (!Directory.Exists(folder))
        {
            throw new InputException($"The folder {folder} of the input {path} does not exist on this silo. Create it, or mount it under the same path on all silos.");
        }

        try
        {
            InputListing.Check([path], cancellationToken);
            return false;
        }
        catch (InputException e) when (e.InnerException is null)
        {
            return true;
        }
    }

    /// <summary>A hash of the first record, or null when it is not whole yet or the file is none to be read.</summary>
    public string? PartOf(string file)
    {
        var rests = TextFile.Rests(File.GetLastWriteTimeUtc(file), time);
        try
        {
            // The reader also asks about files beside those that the source names.
            guard?.CheckRead(file);
            using var text = Open(file);
            var buffer = new byte[HeadBytes];
            var head = buffer.AsSpan(0, text.Read(buffer, 0));
            var isFull = head.Length == HeadBytes;
            if (isFull && !head.ContainsAnyExcept((byte)0))
            {
                Warn($"The file {file} begins with a hole: it was truncated while a program wrote on behind its old end. It is left out. Let the program open it for appending.");
                return null;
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

                var isWhole = end > 0 || isFull || head.Length >= MostOfRecord || text.Format.IsCompressed || (rests && !head.IsEmpty);
                var record = (end > 0 ? head[..end] : head).TrimEnd("\0\r\n"u8);
                return isWhole ? Convert.ToHexStringLower(XxHash128.Hash(record[..Math.Min(record.Length, MostOfRecord)])) : null;
            }
        }
        catch (InputException e)
        {
            // One that is still written to may be complete soon, and one that is gone is no matter.
            if (rests && File.Exists(file))
            {
                Warn($"{e.Message} It is left out.");
            }

            return null;
        }
    }
}
