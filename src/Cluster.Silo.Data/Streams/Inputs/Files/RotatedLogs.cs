using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using Cluster.Formats;

namespace Cluster.Silo.Streams.Inputs.Files;

/// <summary>Finds the generations of logs by the names that logrotate gives them.</summary>
internal sealed partial class RotatedLogs
{
    /// <summary>Two changes to a folder within this interval may have the same timestamp.</summary>
    private static readonly TimeSpan TimeGranularity = TimeSpan.FromSeconds(2);
    private readonly ConcurrentDictionary<string, Listing> _quiet = [];

    /// <summary><c>app.log</c> for <c>app.log.1</c>, <c>app.1.log</c>, <c>app.log-20240131.gz</c> and the like; otherwise null.</summary>
    public static string? LogOf(string name) =>
        Generation().Match(name) is { Success: true } match ? match.Groups["stem"].Value + match.Groups["extension"].Value : null;

    /// <summary>Whether a file may be a copy of a log: it has a generation's name, or the log's name with a suffix.</summary>
    public static bool MayBeCopy(string path, string log)
    {
        if (path.Length > log.Length && path.StartsWith(log, StringComparison.Ordinal) && path[log.Length] is '.' or '-' or '_' or '~')
            return true;

        // The directive renamecopy moves the log to a temporary name, and copies it from there.
        var name = Path.GetFileName(log.AsSpan(0, log.Length - (log.EndsWith(".tmp", StringComparison.Ordinal) ? 4 : 0)));
        var copy = Path.GetFileName(path.AsSpan());
        var isNamedAfterLog = copy.Length > name.Length && copy.StartsWith(Path.GetFileNameWithoutExtension(name))
            && name.SequenceEqual(LogOf(copy.ToString()));
        if (!isNamedAfterLog)
            return false;

        var nearest = Path.Join(Path.GetDirectoryName(path.AsSpan()), name);
        return nearest == log || !File.Exists(nearest);
    }

    /// <summary>Whether a file is a log's generation. A name such as <c>app.1.log</c> counts only if the log is near.</summary>
    public static bool IsGeneration(string path)
    {
        var (folder, name) = (Path.GetDirectoryName(path), Path.GetFileName(path));
        return LogOf(name) is { } log
            && (name.StartsWith(log, StringComparison.Ordinal) || IsIn(folder) || IsIn(Path.Join(folder, "..")));

        bool IsIn(string? place) => File.Exists(Path.Join(place, log));
    }

    /// <summary><c>a.csv</c> for an editor's backup, such as <c>a.csv~</c> or <c>a.csv.bak</c>; otherwise null.</summary>
    public static string? OriginalOf(string path) =>
        path.EndsWith('~') ? path[..^1] : Path.GetExtension(path) is ".bak" or ".orig" ? Path.ChangeExtension(path, null) : null;

    public static bool IsCompressed(string path) => TextFormat.CompressionOf(path) != TextContainer.None;

    public static bool HasOtherCompression(string path) => Path.GetExtension(path) is ".xz" or ".bz2" or ".lz4";

    /// <summary>The generations of a folder's logs: there, and in the folders directly below that have no log of that name.</summary>
    public IEnumerable<string> Of(string folder, IEnumerable<string> names)
    {
        var own = List(folder);
        var below = Array.ConvertAll(own.Folders, List);
        return names.SelectMany(
            name => own.ByLog[name].Concat(below.Where(old => !old.Names.Contains(name)).SelectMany(old => old.ByLog[name])));
    }

    public IEnumerable<string> FilesIn(string folder) => List(folder).Names.Select(name => Path.Join(folder, name));

    [GeneratedRegex(@"^(?<stem>.+?)(\.\d{1,3}|[-_.]\d{4}-?\d\d-?\d\d[-_T\d]*)(?<extension>\.[A-Za-z]\w*)??(\.(gz|zst|xz|bz2|lz4))?$")]
    private static partial Regex Generation();

    private Listing List(string folder)
    {
        var modified = Directory.GetLastWriteTimeUtc(folder);
        if (_quiet.TryGetValue(folder, out var listing) && listing.Modified == modified)
            return listing;

        // The times of files are those of the system's clock.
        var isQuiet = TimeProvider.System.GetUtcNow() - modified > TimeGranularity;
        var (files, folders) = Entries(folder);
        var names = files.Select(file => Path.GetFileName(file)).ToHashSet();
        listing = new Listing(modified, names, files.ToLookup(file => LogOf(Path.GetFileName(file))), folders);
        return isQuiet ? _quiet[folder] = listing : listing;
    }

    private static (string[] Files, string[] Folders) Entries(string folder)
    {
        try
        {
            return (Directory.GetFiles(folder), Directory.GetDirectories(folder));
        }
        catch (Exception e) when (e is DirectoryNotFoundException or UnauthorizedAccessException)
        {
            // Folders next to a log may belong to other users. The reader reports any missing generation.
            return ([], []);
        }
    }

    private sealed record Listing(DateTime Modified, HashSet<string> Names, ILookup<string?, string> ByLog, string[] Folders);
}
