using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Cluster.Formats;
using Cluster.Silo.Stores;

namespace Cluster.Silo.Tables;

/// <summary>The files in a table's <c>_delta_log</c> folder.</summary>
/// <param name="store">The table's store.</param>
/// <param name="root">The table's folder: empty, or a key that ends with a slash.</param>
internal sealed partial class DeltaLog(FileStore store, string root)
{
    public const string Folder = "_delta_log/";
    public const string Sidecars = $"{Folder}_sidecars/";

    /// <summary>The maximum number of concurrent requests to the store.</summary>
    public const int Parallelism = 16;

    /// <summary>A shorter log is listed, which takes one request and also finds gaps.</summary>
    private const int LongLog = 1000;

    /// <summary>A reader that lags by more than this many versions restarts from a checkpoint, which is faster.</summary>
    private const int FarBehind = 200;

    public FileStore Store => store;

    public string Root => root;

    public string Location { get; } = store.PathOf(root).TrimEnd('/');

    private string HintKey => $"{root}{Folder}_last_checkpoint";

    /// <summary>Replays the log up to a version, or to its end if that comes first. Without a log, the version is -1.</summary>
    public Task<LogState> ReadAsync(LogState? known, long version, CancellationToken cancellationToken) => RepeatIfChangedAsync(async () =>
    {
        var state = known?.Version <= version ? await AdvanceAsync(known, version, cancellationToken) : null;
        if (state is null && await FindHintedAsync(version, cancellationToken) is { } checkpoint)
            state = await AdvanceAsync(await ApplyAsync(new(), [checkpoint], cancellationToken), version, cancellationToken);

        return state ?? await ReplayAsync(version, cancellationToken);
    });

    /// <summary>The actions of a commit, or none if it was cleaned up.</summary>
    public Task<IReadOnlyList<LogAction>> ReadCommitAsync(long version, CancellationToken cancellationToken) => RepeatIfChangedAsync(
        async () => await FindAsync(CommitKey(version), cancellationToken) is { } commit ? await ReadAsync(commit, cancellationToken) : []);

    public async IAsyncEnumerable<(long Version, IReadOnlyList<LogAction> Actions)> ReadCommitsAsync(
        long first, long last, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        foreach (var versions in (first > last ? [] : Enumerable.Sequence(first, last, 1)).Chunk(Parallelism))
        {
            foreach (var commit in versions.Zip(await Task.WhenAll(versions.Select(one => ReadCommitAsync(one, cancellationToken)))))
                yield return commit;
        }
    }

    public string CommitKey(long version) => $"{root}{Folder}{version:D20}.json";

    /// <summary>Creates a version. Returns false if another writer has already committed it.</summary>
    public Task<bool> TryCommitAsync(long version, IEnumerable<LogAction> actions, CancellationToken cancellationToken)
    {
        var lines = string.Concat(actions.Select(action => JsonSerializer.Serialize(action, LogAction.Json) + "\n"));
        return store.TryCreateAsync(CommitKey(version), Encoding.UTF8.GetBytes(lines), cancellationToken);
    }

    public async Task WriteCheckpointAsync(LogState state, CancellationToken cancellationToken)
    {
        var actions = state.ToActions();
        var content = await Checkpoints.WriteAsync(actions, cancellationToken);
        if (await store.TryCreateAsync(CheckpointKey(state.Version), content, cancellationToken))
        {
            var hint = JsonSerializer.SerializeToUtf8Bytes(new { version = state.Version, size = actions.Length });
            await store.PutAsync(HintKey, hint, cancellationToken);
        }
    }

    /// <summary>Returns the files that only expired versions need, oldest first. They must be deleted in that order.</summary>
    public IEnumerable<StoredFile> ExpiredAmong(IEnumerable<StoredFile> listed, DateTimeOffset expiry)
    {
        var files = listed.ToList();
        var old = Expired(files, expiry);
        var kept = NewestCheckpoint(old).FirstOrDefault()?.Version;
        return DerivedBefore(kept, files).Concat(old.Where(file => file.Version < kept).Select(file => file.File));
    }

    /// <summary>Returns the commits and checkpoints up to a version.</summary>
    public IEnumerable<StoredFile> Through(long version, IEnumerable<StoredFile> listed) =>
        Sort(listed).TakeWhile(file => file.Version <= version).Select(file => file.File)
            .Concat(listed.Where(file => file.Key.StartsWith(root + Sidecars, StringComparison.Ordinal)));

    /// <summary>A vacuum can replace or delete a log file between its listing and its reading.</summary>
    private static async Task<T> RepeatIfChangedAsync<T>(Func<Task<T>> read, int repeats = 20)
    {
        try
        {
            return await read();
        }
        catch (StoreException e) when (e.IsChanged && repeats > 0)
        {
            return await RepeatIfChangedAsync(read, repeats - 1);
        }
    }

    /// <summary>Returns the parts of the newest complete checkpoint.</summary>
    private static LogFile[] NewestCheckpoint(IEnumerable<LogFile> files) =>
    [
        .. files.Where(file => file.Parts > 0).GroupBy(file => (file.Version, file.Parts, file.Parts == 1 ? file.File.Key : ""))
            .LastOrDefault(parts => parts.Count(part => part.File.Length > 0) == parts.Key.Parts) ?? Enumerable.Empty<LogFile>(),
    ];

    [GeneratedRegex(@"^_delta_log/00([0-9]{18})\.(?:(json)|checkpoint(?:\.[0-9]{10}\.0([0-9]{9}))?\.parquet"
        + @"|checkpoint\.[0-9a-f-]{36}\.(?:json|parquet))$")]
    private static partial Regex FileName();

    /// <summary>Spark's checksums and compacted commits. A compaction is useless unless it begins after the oldest checkpoint.</summary>
    [GeneratedRegex(@"^_delta_log/\.?00([0-9]{18})\.(?:([0-9]{20}\.compacted\.json)|[^/]*crc)$")]
    private static partial Regex DerivedFileName();

    [GeneratedRegex("\"version\" *: *([0-9]{1,18})")]
    private static partial Regex HintedVersion();

    /// <summary>Reads the commits after a state without listing the log. Returns null if the state is too old or no longer valid.</summary>
    private async Task<LogState?> AdvanceAsync(LogState start, long version, CancellationToken cancellationToken)
    {
        var state = start;
        for (var count = 1; state.Version < version; count = (int)Math.Min(state.Version - start.Version, Parallelism))
        {
            if (state.Version - start.Version > FarBehind)
                return null;

            var found = await Task.WhenAll(Enumerable.Range(1, (int)Math.Min(count, version - state.Version))
                .Select(step => FindAsync(CommitKey(state.Version + step), cancellationToken)));
            state = await ApplyAsync(state, found.TakeWhile(file => file is not null).OfType<LogFile>(), cancellationToken);
            if (found.Contains(null))
                break;
        }

        // The earlier state may know an erased file by another name than the commit that removes it.
        if (state.LastErasure > start.Version)
            return null;

        // A missing commit may have been cleaned up, or the table may be a new one in the same folder. Both change the earlier file.
        return (await store.FindAsync(start.Source!.Key, cancellationToken))?.Version == start.Source.Version ? state : null;
    }

    private async Task<LogFile?> FindHintedAsync(long version, CancellationToken cancellationToken)
    {
        try
        {
            var hint = await store.FindAsync(HintKey, cancellationToken) is { } file ? await store.ReadAsync(file, cancellationToken) : [];
            return long.TryParse(HintedVersion().Match(Encoding.UTF8.GetString(hint)).Groups[1].Value, out var hinted)
                && hinted >= LongLog && hinted <= version
                    ? await FindAsync(CheckpointKey(hinted), cancellationToken)
                    : null;
        }
        catch (StoreException e) when (e.IsChanged)
        {
            // A writer has just replaced the hint. Fall back to listing the log.
            return null;
        }
    }

    private async Task<LogState> ReplayAsync(long version, CancellationToken cancellationToken)
    {
        var listed = await store.ListAsync(root + Folder, cancellationToken);
        var files = Sort(listed).ToList();
        var last = Math.Min(version, files.LastOrDefault()?.Version ?? -1);
        var needed = NewestCheckpoint(files.Where(file => file.Version <= last)).ToList();
        var commits = files.Where(file => file.Parts == 0).ToDictionary(file => file.Version);
        for (var next = needed.FirstOrDefault()?.Version + 1 ?? 0; next <= last; next++)
        {
            // A listing can miss a commit that was made meanwhile, and still show a later one.
            needed.Add(commits.GetValueOrDefault(next) ?? await FindAsync(CommitKey(next), cancellationToken) ?? throw new TableException(
                $"Version {last} of the table at {Location} cannot be read, because its log has no commit {next}. "
                + "Vacuum deletes old commits: read a later version, or restore the log."));
        }

        return await ApplyAsync(new(), needed, cancellationToken);
    }

    private async Task<LogState> ApplyAsync(LogState state, IEnumerable<LogFile> files, CancellationToken cancellationToken)
    {
        foreach (var chunk in files.Chunk(Parallelism))
        {
            foreach (var (file, actions) in chunk.Zip(await Task.WhenAll(chunk.Select(file => ReadAsync(file, cancellationToken)))))
            {
                TableSubset.ThrowIfOutside(Location, actions);
                state = state.Apply(file.Version, file.File, actions);
                foreach (var sidecars in actions.Select(action => action.Sidecar).OfType<SidecarAction>().Chunk(Parallelism))
                {
                    var parts = await Task.WhenAll(sidecars.Select(sidecar => ReadSidecarAsync(sidecar, cancellationToken)));
                    state = parts.Aggregate(state, (before, part) => before.Apply(file.Version, file.File, part));
                }
            }
        }

        return state;
    }

    private async Task<IReadOnlyList<LogAction>> ReadSidecarAsync(SidecarAction sidecar, CancellationToken cancellationToken)
    {
        var key = root + Sidecars + Path.GetFileName(Uri.UnescapeDataString(sidecar.Path));
        var file = await store.FindAsync(key, cancellationToken)
            ?? throw new TableException($"The log file {store.PathOf(key)} is missing. Restore it from a copy.");

        // Like one of several parts, a sidecar may be empty.
        var actions = await ReadAsync(new LogFile(file, 0, Parts: 2), cancellationToken);
        TableSubset.ThrowIfOutside(Location, actions);
        return actions;
    }

    private async Task<IReadOnlyList<LogAction>> ReadAsync(LogFile file, CancellationToken cancellationToken)
    {
        var bytes = await store.ReadAsync(file.File, cancellationToken);
        try
        {
            var actions = file.File.Key.EndsWith(".parquet", StringComparison.Ordinal)
                ? await Checkpoints.ReadAsync(bytes, cancellationToken)
                : await JsonSerializer
                    .DeserializeAsyncEnumerable<LogAction>(new MemoryStream(bytes), topLevelValues: true, LogAction.Json, cancellationToken)
                    .OfType<LogAction>().ToListAsync(cancellationToken);
            return actions.Count > 0 || file.Parts > 1 ? actions : throw new InvalidDataException("It is empty.");
        }
        catch (Exception e) when (e is not (OperationCanceledException or OutOfMemoryException))
        {
            // The Parquet library throws many exception types for a corrupt file.
            throw new TableException($"The log file {store.PathOf(file.File.Key)} is damaged. Restore it from a copy. {e.Message}", e);
        }
    }

    private async Task<LogFile?> FindAsync(string key, CancellationToken cancellationToken) =>
        await store.FindAsync(key, cancellationToken) is { } file ? Sort([file]).Single() : null;

    private IEnumerable<LogFile> Sort(IEnumerable<StoredFile> listed) =>
        from file in listed
        let name = FileName().Match(file.Key[root.Length..]).Groups
        where name[0].Success
        let version = long.Parse(name[1].Value, CultureInfo.InvariantCulture)
        orderby version
        select new LogFile(file, version, name[2].Success ? 0 : int.TryParse(name[3].Value, out var parts) ? Math.Max(parts, 1) : 1);

    /// <summary>The files up to the last expired version. An erasure or a late checkpoint makes an old version's file look new.</summary>
    private List<LogFile> Expired(IEnumerable<StoredFile> listed, DateTimeOffset expiry)
    {
        var files = Sort(listed).ToList();
        var last = files.FindLast(file => file.File.Modified < expiry)?.Version;
        return files.FindAll(file => file.Version <= last);
    }

    private IEnumerable<StoredFile> DerivedBefore(long? version, IEnumerable<StoredFile> listed) =>
        from file in listed
        let name = DerivedFileName().Match(file.Key[root.Length..]).Groups
        where name[0].Success && long.Parse(name[1].Value, CultureInfo.InvariantCulture) < version + (name[2].Success ? 1 : 0)
        select file;

    private string CheckpointKey(long version) => $"{root}{Folder}{version:D20}.checkpoint.parquet";

    /// <summary>A commit, which has 0 parts, or one of the parts of a checkpoint.</summary>
    private sealed record LogFile(StoredFile File, long Version, int Parts);
}
