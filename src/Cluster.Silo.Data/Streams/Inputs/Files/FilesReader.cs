using System.Text.Json;
using Cluster.Streams;

namespace Cluster.Silo.Streams.Inputs.Files;

/// <summary>
/// Reads the files of a part: one file under all its successive names, and any others that begin with the same record. The position tracks
/// each file separately, and follows it when it is renamed, or copied and then truncated or deleted.
/// </summary>
internal sealed class FilesReader<T> : IStreamReader<T>, IDisposable
{
    /// <summary>The maximum number of missing files to remember. They may reappear, for example after a network folder's outage.</summary>
    private const int MaxGone = 32;

    private readonly FoundFiles _files;
    private readonly string _part;
    private readonly Func<FileProgress, TrackedFile<T>> _track;
    private readonly List<TrackedFile<T>> _tracked;
    private readonly List<(RecordPlaces Places, int From, int Count)> _given = [];
    private readonly long _untrackedUntil;
    private readonly List<(FoundFile File, string Error)> _unreadable = [];
    private FileKey[]? _setAside;
    private ILookup<string?, FoundFile>? _found;
    private (FileProgress[] Files, string Text)? _position;
    private (DeadLetter Event, bool NeedsSkip, Action Pass)? _stopped;

    /// <summary>Why a file of the part is not tracked yet.</summary>
    private string? _unopened;

    public FilesReader(FoundFiles files, string part, string? position, Func<FileProgress, TrackedFile<T>> track)
    {
        (_files, _part, _track) = (files, part, track);
        var stored = FilesPosition.Parse(position);
        (_tracked, _untrackedUntil, _setAside) = ([.. stored.Files.Select(track)], stored.UntrackedUntil, stored.SetAside);
    }

    public string Position
    {
        get
        {
            // Cache the string, because the stream gets every part's position after each read, and most have not changed.
            var files = _tracked.Select(file => file.Progress).ToArray();
            if (_position?.Files.SequenceEqual(files) != true)
                _position = (files, JsonSerializer.Serialize(new FilesPosition(files, _untrackedUntil) { SetAside = _setAside }));

            return _position.Value.Text;
        }
    }

    public string? Waiting { get; private set; }

    public bool IsBlocked { get; private set; }

    public string? Title => _tracked.LastOrDefault()?.Progress.Path;

    public bool HasEnded => _found?[_part].All(file => file.IsRotated || IsSetAside(file)) == true;

    public DeadLetter? Bad => _stopped?.Event;

    public bool NeedsSkip => _stopped is { NeedsSkip: true };

    /// <summary>The paths at which no new file may be read until an operator has skipped the old file's gap.</summary>
    public IEnumerable<string> GapPaths => _tracked.Where(file => file.Gap is not null).Select(file => file.Progress.Path);

    public void PassBad()
    {
        (_stopped ?? throw new InvalidOperationException("The last read found no bad record.")).Pass();
        _stopped = null;
    }

    public string? PlaceOf(int index)
    {
        foreach (var (places, from, count) in _given)
        {
            if (index < count)
                return places.Of(from + index);

            index -= count;
        }

        return null;
    }

    public ValueTask<bool> ReadAsync(ICollection<T> events, int limit, CancellationToken cancellationToken)
    {
        UpdateTrackedFiles(refresh: false, cancellationToken);
        _given.Clear();
        (_stopped, Waiting) = (null, _unopened);
        var room = limit;
        for (var i = 0; i < _tracked.Count && room > 0; i++)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var (file, before) = (_tracked[i], room);

            // A file that has given events stays open until the next read, for PlaceOf.
            switch (file.Read(events, ref room, _given))
            {
                case FileState.Bad:
                    _stopped = (file.Bad!, false, file.Pass);
                    return ValueTask.FromResult(true);
                case FileState.Replaced when room < limit:
                    return ValueTask.FromResult(true);
                case FileState.Replaced:
                    file.Close();
                    UpdateTrackedFiles(refresh: true, cancellationToken);
                    i = -1;
                    break;
                case FileState.Ended when room == before && file is { Waiting: null, Gap: null } && file.IsQuiescent():
                    file.Settle(_found?[_part].FirstOrDefault(found => found.Key == file.Progress.Key));
                    _found = null;
                    break;
                default:
                    Waiting ??= file.Waiting;
                    break;
            }
        }

        if (room > 0 && (GapOrNull() ?? UnreadableOrNull()) is { } stop)
        {
            // The cause may be gone at the next read, as when an editor has finished writing.
            (_stopped, _found) = (stop, null);
        }

        return ValueTask.FromResult(room == 0 || _stopped is not null);
    }

    public void Dispose() => _tracked.ForEach(file => file.Dispose());

    public ValueTask DisposeAsync()
    {
        Dispose();
        return ValueTask.CompletedTask;
    }

    /// <summary>Updates the tracked files from the current listing.</summary>
    /// <param name="refresh">Whether to bypass the cached listing, because a file is known to have changed.</param>
    /// <param name="cancellationToken">Cancels the listing.</param>
    public void UpdateTrackedFiles(bool refresh, CancellationToken cancellationToken)
    {
        var all = _files.Find(refresh, cancellationToken);
        if (ReferenceEquals(all, _found) && !refresh)
            return;

        _found = all;
        var own = all[_part].ToList();
        _unreadable.Clear();
        _unreadable.AddRange(own.Where(found => found.Damage is not null).Select(found => (found, found.Damage!)));
        foreach (var file in _tracked.ToList())
        {
            var found = own.Find(found => found.Key == file.Progress.Key);
            file.Gap = null;
            if (file.IsReplaced())
                file.Close();

            if (file.IsOpen && found is not null)
            {
                file.Rename(found.Path);
            }
            else if (file.IsOpen ? FileKey.Of(file.Progress.Path) != file.Progress.Key : !file.IsSettled || found != file.Settled)
            {
                // An open file is read to its end even if it is renamed or deleted. But its copy must not be treated as a new file.
                Follow(file, found, own);
            }
        }

        var unopened = own.Where(found => found.Waiting is not null).MaxBy(found => found.NeedsOption);
        (_unopened, IsBlocked) = (unopened?.Waiting, unopened is { NeedsOption: true });
        var mayBegin = own.Where(found => found.Part is not null).ExceptBy(GapPaths, found => found.Path);
        foreach (var found in mayBegin.Where(found => !IsTracked(found.Key) && !IsCopy(found, own)))
            Begin(found);

        var gone = _tracked.Where(file => file is { IsSettled: true, Settled: null }).ToList();
        _tracked.RemoveAll(gone.Take(gone.Count - MaxGone).Contains);
    }

    private (DeadLetter, bool, Action)? GapOrNull() =>
        _tracked.Find(file => file.Gap is not null) is { } lost ? (lost.Gap!, true, lost.Abandon) : null;

    private (DeadLetter, bool, Action)? UnreadableOrNull()
    {
        if (_unreadable.Find(one => !IsSetAside(one.File)) is not ({ } file, var error))
            return null;

        return (new(FormattableString.Invariant($"{file.Path} ({file.Length} bytes)"), file.Path, error), false, SetAside);

        void SetAside() =>
            (_setAside, _position) = ([.. _unreadable.Select(one => one.File.Key).Intersect(_setAside ?? []), file.Key], null);
    }

    private bool IsSetAside(FoundFile file) => _setAside?.Contains(file.Key) == true;

    private void Begin(FoundFile found)
    {
        // A search can miss a file while logrotate is running. When the file reappears, it must not be read again as a new one.
        if (_tracked.Exists(known => WasRotatedTo(known, found.Path)))
            return;

        if (found.IsUnnamed && found.Modified.Ticks <= _untrackedUntil)
        {
            _files.Warn($"The file {found.Path} is left out: it was rotated under an older release, which may have read it.");
            return;
        }

        var file = _track(new FileProgress(found.Path, found.Key));
        if (file.Follow(found.Path) == FileState.Continues && file.Progress.Key == found.Key)
        {
            _tracked.Add(file);
        }
        else
        {
            // It is not complete, or the listing is out of date and the next one will differ.
            _unopened ??= file.Waiting;
            _unreadable.AddRange(file.Damage is { } damage ? [(found, damage)] : []);
            file.Dispose();
        }
    }

    /// <summary>Switches a rotated file over to its copy. Returns false if the other file is not its copy.</summary>
    private static bool WasRotatedTo(TrackedFile<T> file, string copy)
    {
        var (path, key) = file.Progress;
        var isCompressedCopy = RotatedLogs.IsCompressed(copy) && !RotatedLogs.IsCompressed(path)
            && RotatedLogs.LogOf(Path.GetFileName(copy)) is { } log && log == RotatedLogs.LogOf(Path.GetFileName(path));
        return (isCompressedCopy || RotatedLogs.MayBeCopy(copy, path))
            && (FileKey.Of(path) != key || file.Follow(path) == FileState.Replaced)
            && file.Follow(copy) == FileState.Continues;
    }

    /// <summary>Finds the file that now contains the data already read.</summary>
    private void Follow(TrackedFile<T> file, FoundFile? found, List<FoundFile> own)
    {
        var progress = file.Progress;
        var path = found?.Path ?? progress.Path;
        var state = FileKey.Of(path) == progress.Key ? file.Follow(path) : FileState.Replaced;
        var mayHaveHeir = state == FileState.Replaced && progress.Key != default;
        if (state == FileState.Continues || (mayHaveHeir && Heirs().Any(Continues)))
            return;

        var isInPlace = FileKey.Of(path) == progress.Key;
        if (state == FileState.Ended || (found is not null && !isInPlace))
        {
            // It cannot be read now, or has moved since the listing. Look again at the next call.
            _found = null;
            _unreadable.AddRange(state == FileState.Ended && found is not null && file.Damage is { } damage ? [(found, damage)] : []);
        }
        else if ((isInPlace || !progress.HasLeft) && DescribeGap(file) is { } error)
        {
            file.Gap = new(FormattableString.Invariant($"{path} (hash {progress.End:x16})"), path, error);
        }
        else if (isInPlace || !file.IsOpen)
        {
            file.Abandon();
        }

        // The folder is searched twice, since a file that is renamed meanwhile may show under neither name.
        IEnumerable<string> Heirs() => own.Select(heir => heir.Path).Where(progress.MayHaveBecome).OrderBy(RotatedLogs.IsCompressed)
            .Concat(Enumerable.Repeat(progress, progress.HasLeft ? 0 : 2).SelectMany(_files.SuccessorsOf));

        bool Continues(string heir)
        {
            var isAvailable = FileKey.Of(heir) is { } key && (key == progress.Key || !IsTracked(key));
            return isAvailable && file.Follow(heir) == FileState.Continues;
        }
    }

    /// <summary>Explains the risk of going on without a file whose content is nowhere to be found. Null if there is none.</summary>
    private string? DescribeGap(TrackedFile<T> file)
    {
        var path = file.Progress.Path;
        var isLog = _files.HasGenerations(path);
        var isNameReused = RotatedLogs.IsGeneration(path) || RotatedLogs.OriginalOf(path) is not null;
        var isReplaced = !isNameReused && File.Exists(path);
        if (isReplaced && !isLog)
        {
            return file.IsCorrected() ? null : $"The file {path} was replaced, and its lines could count twice. "
                + "Put the old file back, or create the stream again. If you skip this, all its lines are read as new events.";
        }

        // An open file is read to its end, even after it was deleted.
        var mayHaveRest = !file.IsOpen && (file.Progress.HasRest || isLog);
        return isReplaced || mayHaveRest
            ? $"The file {path} was deleted or replaced, and lines that were not read may be lost. Put it back, or skip this. "
                + "For a log, keep more generations, near it and plain or with gzip or zstd."
            : null;
    }

    private bool IsTracked(FileKey key) => _tracked.Exists(file => file.Progress.Key == key);

    /// <summary>Whether a file has the same text as another one for the moment: a log is being copied, or compressed.</summary>
    private bool IsCopy(FoundFile found, List<FoundFile> own) =>
        _tracked.Exists(file => file.Progress.Path is var path && !(file.IsSettled && file.Settled is null)
            && (RotatedLogs.MayBeCopy(found.Path, path)
                ? _files.HasAllOf(path, found) || file.IsReplaced()
                : RotatedLogs.IsCompressed(path) && Path.ChangeExtension(path, null) == found.Path && _files.HasAllOf(path, found)))
        || own.Exists(log => RotatedLogs.MayBeCopy(found.Path, log.Path) && _files.HasAllOf(log.Path, found));
}
