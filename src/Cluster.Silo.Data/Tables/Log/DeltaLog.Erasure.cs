using System.Text;
using System.Text.Json;
using Cluster.Silo.Stores;

namespace Cluster.Silo.Tables;

/// <summary>Removes deleted rows' values from the log, whose statistics have the least and greatest value of each column.</summary>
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
        IReadOnlyList<StoredFile> listed, LogState state, long removedBy, CancellationToken cancellationToken)
    {
        var (files, last, removals) = (Sort(listed).ToList(), -1L, new Dictionary<string, long>());
        await foreach (var (version, actions) in ReadCommitsAsync(files[0].Version, state.Version, cancellationToken))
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

    /// <summary>
    /// Erases the statistics of the files that <see cref="FindErasableAsync"/> has found, and returns a warning or null. A recent commit is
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

        var (files, warning) = (Sort(listed).ToList(), default(string));
        var options = new ParallelOptions { MaxDegreeOfParallelism = Parallelism, CancellationToken = cancellationToken };
        await Parallel.ForEachAsync(files.Where(file => file.Version <= last && file.Parts == 0), options, async (file, token) =>
        {
            var bytes = await store.ReadAsync(file.File, token);
            if (BlankStatistics(bytes, IsGone, IsOutdated) && !await store.OverwriteAsync(file.File, bytes, token))
            {
                warning = "Old commits were overwritten to erase deleted values, and this store has given them the present time. "
                    + "In Spark and deltalake, read earlier versions of the table by number, and not by timestamp.";
            }
        });
        foreach (var file in files.Where(file => file.Version < last && file.Parts > 0))
        {
            // Another writer's checkpoint can also have statistics in a struct, which is not read, and so is not written again.
            var hasStruct = (await store.ReadAsync(file.File, cancellationToken)).AsSpan().IndexOf("stats_parsed"u8) >= 0;
            var actions = await ReadAsync(file, cancellationToken);
            var erased = actions.Select(Erase).ToList();
            var hasStaleStruct = hasStruct && actions.Any(one => one.Add is { } add && IsGone(add.Path));
            if (hasStaleStruct || !erased.SequenceEqual(actions))
                await store.OverwriteAsync(file.File, await Checkpoints.WriteAsync(erased, cancellationToken), cancellationToken);
        }

        return warning;

        bool IsGone(string path) => gone.Contains(Uri.UnescapeDataString(path));

        // A list of staged files has their statistics too.
        bool IsOutdated(string? staged) => staged is { Length: > 0 } && staged != state.Setting(LogState.StagedSetting);

        LogAction Erase(LogAction action) => action switch
        {
            { Add: { } add } when IsGone(add.Path) => new() { Add = add with { Stats = null } },
            { MetaData.Configuration: { } settings } when IsOutdated(settings.GetValueOrDefault(LogState.StagedSetting)) => new()
            {
                MetaData = action.MetaData with { Configuration = settings.Where(one => one.Key != LogState.StagedSetting).ToDictionary() },
            },
            _ => action,
        };
    }

    /// <summary>A compaction drops the rows in a deletion vector, whose values the file's statistics have had until then.</summary>
    private static bool DropsRows(RemoveAction? remove) => remove is { DataChange: true } or { DeletionVector: not null };

    /// <summary>Keeps the commit's length, which a reader may know from a listing. Returns whether anything has changed.</summary>
    private static bool BlankStatistics(byte[] commit, Func<string, bool> isGone, Func<string?, bool> isOutdated)
    {
        var reader = new Utf8JsonReader(commit, new JsonReaderOptions { AllowMultipleValues = true });
        var (path, statistics, isChanged) = ("", (Range?)null, false);
        while (reader.Read())
        {
            if (reader is { CurrentDepth: 2, TokenType: JsonTokenType.PropertyName } && reader.GetString() is var name
                && reader.Read() && reader.TokenType == JsonTokenType.String)
            {
                path = name == "path" ? reader.GetString()! : path;
                if (name == "stats" && reader.ValueSpan.Length > 1)
                    statistics = (int)reader.TokenStartIndex..(int)reader.BytesConsumed;
            }
            else if (reader is { CurrentDepth: 3, TokenType: JsonTokenType.PropertyName } && reader.ValueTextEquals(LogState.StagedSetting))
            {
                if (reader.Read() && isOutdated(reader.GetString()))
                    Blank((int)reader.TokenStartIndex..(int)reader.BytesConsumed, "\"\"");
            }
            else if (reader is { CurrentDepth: 1, TokenType: JsonTokenType.EndObject })
            {
                if (statistics is { } place && isGone(path))
                    Blank(place, "null");

                (path, statistics) = ("", null);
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
