using Cluster.Data;
using Cluster.Formats;
using Cluster.Silo.Files;
using Cluster.Silo.Stores;
using Cluster.Silo.Streams.Inputs.Files;
using Cluster.Silo.Streams.Inputs.Stored;
using Cluster.Streams;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Cluster.Silo.Streams.Inputs;

/// <summary>A source of files, whatever its records.</summary>
internal interface IFileSource
{
    /// <summary>When the stream first started. The generations of a log that were written to since then are read, too.</summary>
    DateTimeOffset StreamStartedAt { get; set; }

    /// <summary>How the path is matched.</summary>
    GlobOptions Globbing { get; set; }
}

/// <summary>Reads the complete records of growing files. Each file is a part, identified by its first record.</summary>
internal abstract class FileSource<T>(
    string path, string? encoding, LineFormat<T> format, ClusterDataOptions options, ILogger logger, TimeProvider? time, FileGuard? guard)
    : IStreamSource<T>, IFileSource
{
    private readonly FoundFiles _files = new(path, encoding, format.IsHeader, time ?? TimeProvider.System, logger, guard)
    {
        IsTable = format.IsTable,
        Workbooks = format.Workbooks,
    };

    public DateTimeOffset StreamStartedAt { get => _files.StreamStartedAt; set => _files.StreamStartedAt = value; }

    public GlobOptions Globbing { get => _files.Globbing; set => _files.Globbing = value; }

    /// <summary>Creates the source that takes this one's place for a store path; null for a local path.</summary>
    public Func<FileStores, IStreamSource<T>>? Stored { get; } = StorePaths.IsStorePath(path)
        ? stores => new StoredFileSource<T>(path, encoding, format, stores, options.MaxLineBytes, time ?? TimeProvider.System)
        : null;

    public ValueTask<IReadOnlyList<string>> FindPartsAsync(CancellationToken cancellationToken) =>
        new([.. _files.Find(refresh: true, cancellationToken).Select(part => part.Key).OfType<string>()]);

    /// <summary>A file that is saved again with another first record is a new part. It waits while its old part reports the gap.</summary>
    public IEnumerable<string> FindWithheld(
        IEnumerable<string> parts, IEnumerable<(string Part, string Position)> positions, CancellationToken cancellationToken)
    {
        var found = _files.Find(refresh: false, cancellationToken);
        var added = parts.SelectMany(part => found[part], (part, file) => (part, file.Path)).ToLookup(file => file.Path, file => file.part);
        var withheld = new List<string>();
        foreach (var (part, position) in positions.Where(known => FilesPosition.Parse(known.Position).Files.Any(IsReplaced)))
        {
            using var reader = Open(part, position, cancellationToken);
            withheld.AddRange(reader.GapPaths.SelectMany(gap => added[gap]));
        }

        return withheld;

        bool IsReplaced(FileProgress file) => !file.HasLeft && added.Contains(file.Path);
    }

    public ValueTask<bool> IsMissingAsync(CancellationToken cancellationToken) =>
        new(_files.Find(refresh: true, cancellationToken).Count == 0);

    public ValueTask<IStreamReader<T>> OpenAsync(string part, string? position, CancellationToken cancellationToken) =>
        new(Open(part, position, cancellationToken));

    private FilesReader<T> Open(string part, string? position, CancellationToken cancellationToken)
    {
        var reader = new FilesReader<T>(
            _files,
            part,
            position,
            progress => new TrackedFile<T>(progress, part, _files, format, options.MaxLineBytes, time ?? TimeProvider.System));

        // The silo that found a new part may have listed the files later than this one.
        reader.UpdateTrackedFiles(
            refresh: position is null && !_files.Find(refresh: false, cancellationToken).Contains(part), cancellationToken);
        return reader;
    }
}

internal sealed class TextFileSource(
    TextFiles files, IOptions<ClusterDataOptions> options, ILogger<TextFileSource> logger, TimeProvider? time = null,
    FileGuard? guard = null)
    : FileSource<string>(files.Path, files.Encoding, new TextLines(), options.Value, logger, time, guard);

internal sealed class CsvFileSource<T>(
    CsvFiles<T> files, IOptions<ClusterDataOptions> options, ILogger<CsvFileSource<T>> logger, TimeProvider? time = null,
    FileGuard? guard = null)
    : FileSource<T>(
        files.Path, files.Options?.Encoding, new CsvLines<T>(files.Options ?? new CsvOptions()), options.Value, logger, time, guard);

internal sealed class JsonFileSource<T>(
    JsonFiles<T> files, IOptions<ClusterDataOptions> options, ILogger<JsonFileSource<T>> logger, TimeProvider? time = null,
    FileGuard? guard = null)
    : FileSource<T>(files.Path, files.Encoding, new JsonLines<T>(), options.Value, logger, time, guard);
