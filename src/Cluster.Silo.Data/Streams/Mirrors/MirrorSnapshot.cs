using System.Data;
using System.Runtime.CompilerServices;
using Cluster.Silo.Streams.Inputs.Changes;
using Cluster.Silo.Streams.Inputs.Postgres;
using Cluster.Silo.Streams.Mirrors.Refills;
using Cluster.Streams;
using Npgsql;

namespace Cluster.Silo.Streams.Mirrors;

/// <summary>
/// One snapshot of the database, from which copies are filled or compared while the log waits at its address. If other copies follow the
/// log, it ends after a few seconds. The next one continues after the same key, once the log has updated the rows up to that key.
/// </summary>
internal sealed class MirrorSnapshot : IAsyncDisposable
{
    private static readonly TimeSpan MinDuration = TimeSpan.FromSeconds(5);

    private readonly CancellationTokenSource _closed = new();
    private readonly MirrorEvents _events;
    private readonly TimeProvider _time;
    private readonly NpgsqlConnection _connection;

    /// <summary>The sources as they were before the snapshot began. One that has changed since waits for the next snapshot.</summary>
    private readonly Dictionary<string, (string Hash, ReplicatedTable Table, uint Membership)> _sources;
    private TimeSpan _duration;
    private long _began;

    public MirrorSnapshot(ChangeSlot slot, MirrorEvents events, MirrorCatalog catalog, IEnumerable<MirroredTable> copies, TimeProvider time)
    {
        (_events, _time, _connection) = (events, time, slot.NewConnection());
        _sources = copies.ToDictionary(
            copy => copy.Name, copy => (catalog.Find(copy.Name).Stamp!.Hash, catalog.Find(copy.Name).Table!, copy.Membership));
        AskedAt = time.GetTimestamp();
        Point = BeginAsync(slot);
    }

    /// <summary>The address before which the snapshot has all commits. It is known when the open writing transactions have ended.</summary>
    public Task<ulong> Point { get; }

    /// <summary>A timestamp from before the snapshot.</summary>
    public long AskedAt { get; }

    /// <summary>The copy whose source could not be read, if any.</summary>
    public string? Failed { get; private set; }

    private bool IsOver => Failed is not null
        || (_time.GetElapsedTime(_began) > _duration && _events.Tables.Any(copy => copy.Phase == CopyPhase.Following));

    /// <summary>Call it when the log has reached <see cref="Point"/>. <paramref name="catalog"/> is another connection.</summary>
    public async IAsyncEnumerable<ChangeBatch<DatabaseRow>> ReadAsync(
        NpgsqlConnection catalog, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        _began = _time.GetTimestamp();
        var due = _events.Tables.Index().Where(one => one.Item.NeedsSnapshot && _sources.ContainsKey(one.Item.Name))
            .OrderBy(one => one.Item.Phase == CopyPhase.Following ? long.MinValue : one.Item.Expected - one.Item.Copied).ToList();
        foreach (var (number, _) in due.TakeWhile(_ => !IsOver))
        {
            await using var batches = ReadAsync(catalog, number, cancellationToken).GetAsyncEnumerator(cancellationToken);
            while (await TryMoveAsync(batches, number))
                yield return batches.Current;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _closed.CancelAsync();
        await ((Task)Point).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _connection.DisposeAsync();
        _closed.Dispose();
    }

    private async Task<ulong> BeginAsync(ChangeSlot slot)
    {
        await _connection.OpenAsync(_closed.Token);
        var point = await slot.BeginSnapshotAsync(_connection, _closed.Token);
        await _connection.ExecuteAsync("SET LOCAL lock_timeout = '1s'", [], _closed.Token);

        // With long transactions in the database, short snapshots would mostly wait.
        _duration = MinDuration + (2 * _time.GetElapsedTime(AskedAt));
        return point;
    }

    /// <summary>An error of the server ends this snapshot, and delays only its table.</summary>
    private async Task<bool> TryMoveAsync(IAsyncEnumerator<ChangeBatch<DatabaseRow>> batches, int number)
    {
        try
        {
            return await batches.MoveNextAsync();
        }
        catch (PostgresException e) when (_connection.State == ConnectionState.Open)
        {
            var copy = _events.Tables[number];
            Failed = copy.Name;

            // A migration holds the table's lock, or has just renamed it.
            var isMigrated = e.SqlState is PostgresErrorCodes.LockNotAvailable or PostgresErrorCodes.UndefinedTable;
            if (!isMigrated || copy is { Phase: CopyPhase.Filling, Key: null })
                _events.Set(number, copy.Waiting($"Reading {copy.Sources[^1]} failed: {e.MessageText}. The stream tries again."));

            return false;
        }
    }

    private async IAsyncEnumerable<ChangeBatch<DatabaseRow>> ReadAsync(
        NpgsqlConnection catalog, int number, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var copy = _events.Tables[number];
        var (hash, table, membership) = _sources[copy.Name];
        var isUnchanged = copy.Membership == membership && await TableScan.TryLockAsync(_connection, table, cancellationToken)
            && (await MirrorCatalog.FindStampsAsync(catalog, [copy], cancellationToken))[0]?.Hash == hash;
        if (!isUnchanged)
            yield break;

        if (copy.Phase == CopyPhase.Waiting)
        {
            var budget = copy.Budget.Spend(copy.Expected, _time.GetUtcNow());
            _events.Clear(number, copy.Waiting() with { Phase = CopyPhase.Filling, Budget = budget });
        }

        var waiting = $"Reading the snapshot of {table.Table.Quoted}.";
        if (copy.Phase != CopyPhase.Following)
        {
            await foreach (var rows in TableScan.ReadAsync(_connection, table, copy.Key, cancellationToken))
            {
                foreach (var batch in new MirrorRows(_events, waiting).Copy(number, rows))
                    yield return batch;

                yield return _events.TakeBatch(waiting);
                if (_events.Tables[number] is not { TakesChanges: true } filling || (IsOver && filling.Key is not null && rows.Count > 0))
                    yield break;
            }

            _events.Set(number, _events.Tables[number] with { Phase = CopyPhase.Following, WasComplete = true, Key = null, Cause = null });
        }

        if (_events.Tables[number] is { Doubt: { } doubt, Shape: { } shape })
        {
            yield return _events.TakeBatch($"Comparing {table.Table.Quoted} with its copy.");
            var columns = shape.Columns.Where((column, i) => i < shape.Keys || shape.Keys == 0 || doubt.Columns.Contains(column.Number));
            var value = await CopyChecksum.ComputeAsync(_connection, table.Table.Quoted, columns, cancellationToken);
            var problem = $"{doubt.Reason} {CopyVerdicts.OtherValues}";
            _events.Compare(number, new([.. columns.Select(column => column.Number)], value, problem) { Id = Guid.NewGuid() });
        }
    }
}
