using System.Text.Json;
using Cluster.Silo.Files;
using Cluster.Streams;

namespace Cluster.Silo.Streams.Inputs.Files;

/// <summary>
/// Reads the files of a part: one file, under whatever names it gets, and those that begin with the same record. The position has all that tells them apart, and goes with a file when it is
/// renamed, or copied and then truncated or deleted.
/// </summary>
internal sealed class FilesReader<T> : IStreamReader<T>
{
    /// <summary>How many files are remembered that are gone: they may come back, as after a network folder was away.</summary>
    private const int MostGone = 32;

    private readonly FoundFiles _files;
    private readonly string _part;
    private readonly Func<FileProgress, TrackedFile<T>> _track;
    private readonly List<TrackedFile<T>> _tracked;
    private IReadOnlyList<FoundFile>? _found;

    public FilesReader(FoundFiles files, string part, string? position, Func<FileProgress, TrackedFile<T>> track)
    {
        (_files, _part, _track) = (files, part, track);
        _tracked = position is null ? [] : JsonSerializer.Deserialize<List<FileProgress>>(position)!.ConvertAll(progress => track(progress));
    }

    public string Position => JsonSerializer.Serialize(_tracked.Select(file => file.Progress));

    public ValueTask<bool> ReadAsync(ICollection<T> events, int limit, CancellationToken cancellationToken)
    {
        Look(anew: false, cancellationToken);
        var room = limit;
        for (var i = 0; i < _tracked.Count && room > 0; i++)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var file = _tracked[i];
            switch (file.Read(events, ref room))
            {
                case FileState.Replaced:
                    file.Close();
                    Look(anew: true, cancellationToken);
                    i = -1;
                    break;
                case FileState.Ended when file.Rests():
                    file.Settle(_found?.FirstOrDefault(found => found.Key == file.Progress.Key));
                    _found = null;
                    break;
                default:
                    break;
            }
        }

        return ValueTask.FromResult(room == 0);
    }

    public ValueTask DisposeAsync()
    {
        _tracked.ForEach(file => file.Dispose());
        return ValueTask.CompletedTask;
    }

    /// <summary>Finds out where the files are now.</summary>
    /// <param name="anew">Whether a file is known to have changed.</param>
    /// <param name="cancellationToken">Stops the looking.</param>
    public void Look(bool anew, CancellationToken cancellationToken)
    {
        var all = _files.Find(anew, cancellationToken);
        if (ReferenceEquals(all, _found) && !anew)
        {
            return;
        }

        _found = all;
        var own = all.Where(file => file.Part == _part).ToList();
        foreach (var file in _tracked.ToList())
        {
            var found = own.Find(found => found.Key == file.Progress.Key);
            if (file.IsReplaced())
            {
                file.Close();
            }

            if (file.IsOpen && found is not null)
            {
                file.Rename(found.Path);
            }
            else if (file.IsOpen ? FileKey.Of(file.Progress.Path) != file.Progress.Key : !file.IsSettled || found != file.Settled)
            {
                // An open file is read to its end whatever becomes of its name. But what was copied must not be taken for new.
                Follow(file, found, own);
            }
        }

        foreach (var found in own.Where(found => !_tracked.Exists(file => file.Progress.Key == found.Key) && !IsCopy(found)))
        {
            var file = _track(new FileProgress(found.Path, found.Key));
            if (file.Follow(found.Path) == FileState.Continues)
            {
                _tracked.Add(file);
            }
        }

        var gone = _tracked.Where(file => file is { IsSettled: true, Settled: null }).ToList();
        _tracked.RemoveAll(gone.Take(gone.Count - MostGone).Contains);
    }

    /// <summary>Looks for the file that has what was read.</summary>
    private void Follow(TrackedFile<T> file, FoundFile? found, List<FoundFile> own)
    {
        var progress = file.Progress;
        var state = found is null ? FileState.Replaced : file.Follow(found.Path);
        if (state == FileState.Ended)
        {
            // It cannot be read now. Look again at the next call.
            _found = null;
        }

        // Whoever names a log alone does not name what it is rotated to. That stands beside it.
        if (state != FileState.Replaced || own.Select(heir => heir.Path).Concat(Beside(progress)).Distinct()
            .Where(path => path == progress.Path || IsOlderName(path, progress.Path) || IsCompressed(path) || FileKey.Of(path) == progress.Key)
            .Any(path => _files.PartOf(path) == _part && file.Follow(path) == FileState.Continues))
        {
            return;
        }

        if (found is not null || (!file.IsOpen && FileKey.Of(progress.Path) == progress.Key))
        {
            _files.Warn(
                $"The file {progress.Path} was truncated or written anew after {progress.At:N0} bytes of it had been read, and no copy of what it had is beside it. It is read from its beginning.");
            file.Close();
            _tracked.Remove(file);
        }
        else if (!file.IsOpen)
        {
            file.Settle(null);
        }
    }

    private static IEnumerable<string> Beside(FileProgress progress)
    {
        var folder = Path.GetDirectoryName(progress.Path)!;
        return Directory.Exists(folder) ? Directory.EnumerateFiles(folder).Order(StringComparer.Ordinal) : [];
    }

    /// <summary>Whether a file is what a log is copied to before it is truncated, and the log still has all of it.</summary>
    private bool IsCopy(FoundFile found) =>
        _tracked.Exists(file => IsOlderName(found.Path, file.Progress.Path) && !(file.IsSettled && file.Settled is null) && (file.IsReplaced() || file.HasAllOf(found)));

    /// <summary>Whether a name is that of a log with something behind it, as <c>app.log.1</c>.</summary>
    private static bool IsOlderName(string path, string log) =>
        path.Length > log.Length && path.StartsWith(log, StringComparison.Ordinal) && path[log.Length] is '.' or '-' or '_' or '~';

    private static bool IsCompressed(string path) =>
        path.EndsWith(".gz", StringComparison.OrdinalIgnoreCase) || path.EndsWith(".zst", StringComparison.OrdinalIgnoreCase);
}
