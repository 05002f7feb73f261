using System.Collections.Concurrent;
using Cluster.Formats;
using Cluster.Silo.Stores;
using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Tables;

/// <summary>Reads and commits versions of tables by their locations. Every read asks the store for newer commits.</summary>
internal sealed partial class DeltaTables(FileStores stores, TimeProvider time, ILogger<DeltaTables> logger)
{
    public const int CheckpointInterval = 100;
    private const int CachedTables = 256;
    private const int CachedActions = 200_000;
    private const int MaxAttempts = 1000;
    private readonly ConcurrentDictionary<string, (TableSnapshot Snapshot, long Used)> _newest = [];
    private long _uses;

    /// <summary>Commits wait for this task, so that a backup finds a moment at which no table changes.</summary>
    public Task Held { get; set; } = Task.CompletedTask;

    public DeltaLog LogOf(string location)
    {
        if (!StorePaths.IsStorePath(location))
            throw new TableException($"A table lives in a store, and {location} is not in one. Use a path such as store://main/sales.");

        var (store, key) = stores.Resolve(location);
        return new(store, key.Length == 0 ? "" : $"{key.TrimEnd('/')}/");
    }

    /// <summary>Reads a version, or the newest.</summary>
    /// <exception cref="TableException">The table or the version does not exist, or is not supported.</exception>
    public async Task<TableSnapshot> ReadAsync(string location, long? version, CancellationToken cancellationToken)
    {
        var table = await FindAsync(LogOf(location), version >= 0 ? version : null, cancellationToken) ?? throw new TableException(
            $"There is no Delta Lake table at {location}: it has no commits in {DeltaLog.Folder}. Check the path and the store. "
            + "If you restored a backup without tables, restore the store too. "
            + "Remove the name with DROP TABLE only if the files are gone for good.");
        return version is null || version == table.Version
            ? table
            : throw new TableException($"The table at {location} has no version {version}. Its newest version is {table.Version}.");
    }

    /// <summary>The newest version, or null if there is no table.</summary>
    public Task<TableSnapshot?> FindAsync(DeltaLog log, CancellationToken cancellationToken) => FindAsync(log, null, cancellationToken);

    /// <summary>Commits the next version, replanning whenever another writer commits first. Returns the latest snapshot.</summary>
    /// <param name="log">The table's log.</param>
    /// <param name="plan">Gets the newest version. Returns the actions or null for none, and throws for a conflict.</param>
    /// <param name="cancellationToken">Stops waiting. The commit may still take effect.</param>
    public Task<TableSnapshot> CommitAsync(
        DeltaLog log, Func<TableSnapshot?, IReadOnlyList<LogAction>?> plan, CancellationToken cancellationToken) =>
        CommitAsync(log, table => ValueTask.FromResult(plan(table)), cancellationToken);

    /// <summary>Commits with a plan that reads the store.</summary>
    public async Task<TableSnapshot> CommitAsync(
        DeltaLog log, Func<TableSnapshot?, ValueTask<IReadOnlyList<LogAction>?>> plan, CancellationToken cancellationToken)
    {
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            var table = await FindAsync(log, cancellationToken);
            if (await plan(table) is not { } actions)
                return table!;

            if (table is not null)
                TableSubset.ThrowIfUnwritable(table);

            var version = table?.Version + 1 ?? 0;
            await Held.WaitAsync(cancellationToken);
            if (await log.TryCommitAsync(version, actions, cancellationToken))
            {
                if (version > 0 && version % CheckpointInterval == 0)
                {
                    var committed = await ReadAsync(log.Location, version, cancellationToken);
                    await Task.Run(() => CheckpointAsync(committed, cancellationToken), cancellationToken);
                }

                return await ReadAsync(log.Location, null, cancellationToken);
            }
        }

        throw new TableException($"The commit conflicted {MaxAttempts} times at {log.Location}. Nothing was committed: try again.");
    }

    public async Task CheckpointAsync(TableSnapshot table, CancellationToken cancellationToken)
    {
        try
        {
            // A cached tombstone can have a partition's value that another silo has since erased from the log.
            var state = Trim(table.State);
            if (ErasedFiles.InEmptyPartitions(state.Tombstones.Keys, state).Any())
                state = Trim(await table.Log.ReadAsync(null, table.Version, cancellationToken));

            await table.Log.WriteCheckpointAsync(state, cancellationToken);
        }
        catch (StoreException e)
        {
            CheckpointFailed(e, table.Version, table.Location);
        }
    }

    private LogState Trim(LogState state) => state.Trim((time.GetUtcNow() - Retention.OfFiles(state)).ToUnixTimeMilliseconds());

    /// <summary>Runs on the thread pool, because replaying a large log would block the calling grain.</summary>
    private Task<TableSnapshot?> FindAsync(DeltaLog log, long? version, CancellationToken cancellationToken) => Task.Run(
        async () =>
        {
            var known = _newest.TryGetValue(log.Location, out var cached) ? cached.Snapshot : null;
            var state = await log.ReadAsync(known?.State, version ?? long.MaxValue, cancellationToken);
            if (state.Version < 0)
            {
                _newest.TryRemove(log.Location, out _);
                return null;
            }

            var hasPassedCheckpoint = state.Version / CheckpointInterval > known?.Version / CheckpointInterval;
            var table = ReferenceEquals(state, known?.State) ? known! : new TableSnapshot(log, hasPassedCheckpoint ? Trim(state) : state);
            if (version is null || known is null || version >= known.Version)
                Remember(table);

            return table;
        },
        cancellationToken);

    /// <summary>Caches a table whatever its size, and evicts the least recently used others.</summary>
    private void Remember(TableSnapshot table)
    {
        _newest[table.Location] = (table, Interlocked.Increment(ref _uses));
        var actions = 0L;
        foreach (var (rank, (other, _)) in _newest.Values.OrderByDescending(entry => entry.Used).Index().Skip(1))
        {
            actions += other.State.Files.Count + other.State.Tombstones.Count + other.State.Transactions.Count;
            if (rank >= CachedTables || actions > CachedActions)
                _newest.TryRemove(other.Location, out _);
        }
    }

    [LoggerMessage(LogLevel.Warning, "Version {Version} of {Location} is committed, but has no checkpoint. Readers use an earlier one.")]
    private partial void CheckpointFailed(Exception exception, long version, string location);
}
