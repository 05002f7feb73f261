using System.Text;
using System.Text.Json;
using Cluster.Silo.Stores;

namespace Cluster.Silo.Tables;

/// <summary>
/// Removes deleted rows' values from the log. Its statistics have the least and greatest value of each column, and its paths have the
/// values of partitions.
/// </summary>
internal sealed partial class DeltaLog
{
    /// <summary>Returns the newest expired version that deleted rows and has no expired checkpoint after it, or null.</summary>
    public async Task<long?> FindExpiredDeletionAsync(
        IEnumerable<StoredFile> listed, DateTimeOffset expiry, CancellationToken cancellationToken)
    {
        var old = Expired(listed, expiry);

        // Another engine may have deleted the first commits. No version before the next checkpoint can then be read.
        var first = NewestCheckpoint(old).FirstOrDefault()?.Version + 1 ?? (old is [{ Version: 0 }, ..] ? 0 : long.MaxValue);
        return await ReadCommitsAsync(first, old.LastOrDefault()?.Version ?? -1, cancellationToken)
            .Where(commit => commit.Actions.Any(action => DropsRows(action.Remove)))
            .Select(commit => (long?)commit.Version).LastOrDefaultAsync(cancellationToken);
    }

    /// <summary>Finds the last deletion of rows before a time, and the paths of the files that were removed up to it.</summary>
    public async Task<(HashSet<string> Gone, long Last)> FindErasableAsync(
        IReadOnlyList<StoredFile> listed, LogState state, long removedBy, long through, CancellationToken cancellationToken)
    {
        var (files, last, removals) = (Sort(listed).ToList(), -1L, new Dictionary<string, long>());

        // The oldest checkpoint has the tombstones of commits that were cleaned up.
        foreach (var part in NewestCheckpoint(files.TakeWhile(file => file.Version == files[0].Version)))
        {
            var tombstones = (await ReadAsync(part, cancellationToken)).Where(action => action.Remove?.DeletionTimestamp <= removedBy);
            foreach (var path in ErasedFiles.InEmptyPartitions(tombstones.Select(one => Uri.UnescapeDataString(one.Remove!.Path)), state))
                last = removals[path] = part.Version;
        }

        await foreach (var (version, actions) in ReadCommitsAsync(files[0].Version, through, cancellationToken))
        {
            foreach (var remove in actions.Select(action => action.Remove).OfType<RemoveAction>())
            {
                var isExpired = remove.DeletionTimestamp <= removedBy;
                removals[Uri.UnescapeDataString(remove.Path)] = isExpired ? version : long.MaxValue;
                last = isExpired && DropsRows(remove) ? version : last;
            }
        }

        return ([.. removals.Where(file => file.Value <= last && !state.Files.ContainsKey(file.Key)).Select(file => file.Key)], last);
    }

    /// <summary>Erases the partitions' values from the oldest version, which outlives its expiry. Returns a warning or null.</summary>
    public async Task<string?> EraseOldestAsync(
        IEnumerable<StoredFile> listed, LogState state, DateTimeOffset expiry, long removedBy, CancellationToken cancellationToken)
    {
        var old = Expired(listed, expiry);
        var oldest = old.TakeWhile(file => file.Version == old[0].Version).Select(file => file.File).ToList();
        var (gone, last) = old is [] ? ([], -1) : await FindErasableAsync(oldest, state, removedBy, old[0].Version, cancellationToken);
        gone = [.. ErasedFiles.InEmptyPartitions(gone, state)];

        // A file that only got a deletion vector there must keep the name under which a later commit removes it.
        if (gone.Count > 0)
            gone.ExceptWith((await ReadAsync(null, last, cancellationToken)).Files.Keys);

        return await EraseAsync(oldest, state, gone, last, cancellationToken);
    }

    /// <summary>
    /// Erases the values of the files that <see cref="FindErasableAsync"/> has found, and returns a warning or null. A recent commit is
    /// overwritten and not deleted, because a slow writer could create its version a second time.
    /// </summary>
    public async Task<string?> EraseAsync(
        IReadOnlyList<StoredFile> listed, LogState state, HashSet<string> gone, long last, CancellationToken cancellationToken)
    {
        if (gone.Count == 0)
            return null;

        if (Retention.KeepsLog(state))
        {
            return $"The log's statistics can still have deleted values, because {Retention.CleanupSetting} is false. "
                + "To erase them, remove that setting and vacuum again.";
        }

        foreach (var derived in DerivedBefore(last + 1, listed))
            await store.DeleteAsync(derived.Key, cancellationToken);

        // The erased names that the log has already complete an interrupted erasure.
        var (files, warning) = (Sort(listed).ToList(), default(string));
        var emptied = ErasedFiles.InEmptyPartitions(gone, state).ToList();
        var renamed = emptied.Select(ErasedFiles.NameOf).Concat(gone.Where(ErasedFiles.IsErased)).ToHashSet();
        if (emptied.Count > 0 && NewestCheckpoint(files.Where(file => file.Version == last)) is [])
        {
            // Until all commits are overwritten, a file's addition and removal can have different names. Later versions must not need them.
            await WriteCheckpointAsync(await ReadAsync(null, last, cancellationToken), cancellationToken);
            files.Add((await FindAsync(CheckpointKey(last), cancellationToken))!);
        }

        var options = new ParallelOptions { MaxDegreeOfParallelism = Parallelism, CancellationToken = cancellationToken };
        await Parallel.ForEachAsync(files.Where(file => file.Version <= last && file.Parts == 0), options, async (file, token) =>
        {
            var bytes = await store.ReadAsync(file.File, token);
            if (BlankValues(bytes, IsGone, IsRenamed, IsOutdated) && !await store.OverwriteAsync(file.File, bytes, token))
            {
                warning = "Old commits were overwritten to erase deleted values, and this store has given them the present time. "
                    + "In Spark and deltalake, read earlier versions of the table by number, and not by timestamp.";
            }
        });
        foreach (var file in files.Where(file => file.Parts > 0 && (file.Version < last || renamed.Count > 0)))
        {
            // Another writer's checkpoint can also have statistics in a struct, which is not read, and so is not written again.
            var hasStruct = (await store.ReadAsync(file.File, cancellationToken)).AsSpan().IndexOf("stats_parsed"u8) >= 0;
            var actions = await ReadAsync(file, cancellationToken);
            var erased = actions.Select(Erase).ToList();
            var hasStaleStruct = hasStruct && actions.Any(one => one.Add is { } add && IsGone(add.Path));
            if (hasStaleStruct || !erased.SequenceEqual(actions))
                await store.OverwriteAsync(file.File, await Checkpoints.WriteAsync(erased, cancellationToken), cancellationToken);
        }

        foreach (var folder in emptied.Select(path => path.Split('/')[0]).Distinct())
            await store.DeleteEmptyFoldersAsync(root + folder, cancellationToken);

        return warning;

        bool IsGone(string path) => gone.Contains(Uri.UnescapeDataString(path));

        bool IsRenamed(string path) => renamed.Count > 0 && !ErasedFiles.IsErased(path) && renamed.Contains(ErasedName(path));

        // A list of staged files has their statistics too.
        bool IsOutdated(string? staged) => staged is { Length: > 0 } && staged != state.Setting(LogState.StagedSetting);

        LogAction Erase(LogAction action) => action switch
        {
            { Add: { } add } when IsRenamed(add.Path) =>
                new() { Add = add with { Path = ErasedName(add.Path), PartitionValues = Blanks(add.PartitionValues), Stats = null } },
            { Remove: { } remove } when IsRenamed(remove.Path) =>
                new() { Remove = remove with { Path = ErasedName(remove.Path), PartitionValues = Blanks(remove.PartitionValues) } },
            { Add: { } add } when IsGone(add.Path) => new() { Add = add with { Stats = null } },
            { MetaData.Configuration: { } settings } when IsOutdated(settings.GetValueOrDefault(LogState.StagedSetting)) => new()
            {
                MetaData = action.MetaData with { Configuration = settings.Where(one => one.Key != LogState.StagedSetting).ToDictionary() },
            },
            _ => action,
        };
    }

    private static string ErasedName(string path) => ErasedFiles.NameOf(Uri.UnescapeDataString(path));

    /// <summary>Delta Lake reads an empty string as null.</summary>
    private static Dictionary<string, string?>? Blanks(IReadOnlyDictionary<string, string?>? partition) =>
        partition?.ToDictionary(column => column.Key, string? (_) => "");

    /// <summary>A compaction drops the rows in a deletion vector, whose values the file's statistics have had until then.</summary>
    private static bool DropsRows(RemoveAction? remove) => remove is { DataChange: true } or { DeletionVector: not null };

    /// <summary>Keeps the commit's length, which a reader may know from a listing. Returns whether anything has changed.</summary>
    private static bool BlankValues(byte[] commit, Func<string, bool> isGone, Func<string, bool> isRenamed, Func<string?, bool> isOutdated)
    {
        var reader = new Utf8JsonReader(commit, new JsonReaderOptions { AllowMultipleValues = true });
        var (member, path, pathPlace, statistics, isChanged) = ("", "", default(Range), (Range?)null, false);
        var partition = new List<Range>();
        while (reader.Read())
        {
            var place = (int)reader.TokenStartIndex..(int)reader.BytesConsumed;
            switch (reader.CurrentDepth, reader.TokenType)
            {
                case (2, JsonTokenType.PropertyName):
                    member = reader.GetString()!;
                    break;
                case (2, JsonTokenType.String) when member == "path":
                    (path, pathPlace) = (reader.GetString()!, place);
                    break;
                case (2, JsonTokenType.String) when member == "stats" && reader.ValueSpan.Length > 1:
                    statistics = place;
                    break;
                case (3, JsonTokenType.String) when member == "partitionValues":
                    partition.Add(place);
                    break;
                case (3, JsonTokenType.PropertyName) when reader.ValueTextEquals(LogState.StagedSetting):
                    if (reader.Read() && isOutdated(reader.GetString()))
                        Blank((int)reader.TokenStartIndex..(int)reader.BytesConsumed, "\"\"");
                    break;
                case (1, JsonTokenType.EndObject):
                    if (statistics is { } found && (isGone(path) || isRenamed(path)))
                        Blank(found, "null");
                    if (isRenamed(path))
                    {
                        Blank(pathPlace, $"\"{ErasedName(path)}\"");
                        partition.ForEach(value => Blank(value, "\"\""));
                    }

                    (path, statistics, partition) = ("", null, []);
                    break;
            }
        }

        return isChanged;

        void Blank(Range place, string json)
        {
            commit.AsSpan(place).Fill((byte)' ');
            Encoding.UTF8.GetBytes(json, commit.AsSpan(place));
            isChanged = true;
        }
    }
}
