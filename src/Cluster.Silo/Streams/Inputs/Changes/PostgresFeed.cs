using System.Runtime.CompilerServices;
using Cluster.Data.Pipelines;
using Cluster.Silo.Streams.Inputs.Postgres;
using Cluster.Streams;
using Npgsql;
using NpgsqlTypes;

namespace Cluster.Silo.Streams.Inputs.Changes;

/// <summary>
/// Copies a table in the order of its key, and then follows its log. An interrupted copy continues in a newer snapshot, after the log has
/// brought the rows that were already copied up to that snapshot.
/// </summary>
internal sealed class PostgresFeed<T>(ChangeSlot slot, string name, RecordShape shape, LogPosition start, TimeProvider time)
    : IChangeFeed<T>
{
    private const string Restored = "The server's log differs from what the stream has read, as after a restore of the database.";
    private const string Retyped = "The row type or the rules for reading it have changed, and some rows did not fit, or no longer do.";
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    /// <summary>A snapshot that has emitted no row starts over.</summary>
    private LogPosition _at = start is { IsCopied: false, Key: null } ? new() { MustClear = start.MustClear, Time = start.Time } : start;
    private volatile string? _committed;
    private ReplicatedTable _table = null!;
    private TextRows<T> _rows = null!;
    private SlotState _slot = null!;

    /// <summary>The reason why the log cannot continue from the emitted rows, or null.</summary>
    private string? _gap;

    private string Behind => _at.IsCopied ? $"PostgreSQL is decoding its log for {name}." : $"Reading the snapshot of {name}.";

    public void Commit(string position) => _committed = position;

    public async IAsyncEnumerable<ChangeBatch<T>> ReadAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await using var connection = slot.NewConnection();
        await connection.OpenAsync(cancellationToken);
        await slot.CheckServerAsync(connection, cancellationToken);
        while (true)
        {
            await CheckAsync(connection, cancellationToken);
            _rows = await RowsAsync(connection, cancellationToken);
            _gap ??= _at.RejectedBy is { } form && form != _rows.Form ? Retyped : null;
            var batches = _gap is not null ? AsyncEnumerable.Empty<ChangeBatch<T>>()
                : _at.IsCopied ? FollowAsync(connection, ulong.MaxValue, cancellationToken)
                : CopyAsync(connection, cancellationToken);
            await foreach (var batch in batches)
                yield return batch;

            if (_gap is not null)
            {
                yield return new([], _at.Write(), _gap);
                var letter = new DeadLetter(
                    "a gap in the changes", $"{name}, after LSN {new NpgsqlLogSequenceNumber(_at.Lsn)}",
                    $"{_gap} Changes may be missing. Skipping this event clears the rows and takes a new snapshot.");
                (_at, _gap) = (new LogPosition { MustClear = true, Time = Latest(time.GetUtcNow().UtcDateTime) }, null);
                yield return new([], _at.Write(), Behind, letter, NeedsSkip: true);
            }
        }
    }

    private async IAsyncEnumerable<ChangeBatch<T>> CopyAsync(
        NpgsqlConnection connection, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        yield return new(
            [], _at.Write(), $"The snapshot of {name} waits for writing transactions. See pg_stat_activity and pg_prepared_xacts.");
        if (_at.Mark is null)
            await slot.CreateAsync(connection, _table.Table, cancellationToken);

        await using var snapshot = slot.NewConnection();
        await snapshot.OpenAsync(cancellationToken);
        var point = await slot.BeginSnapshotAsync(snapshot, cancellationToken);
        if (_at.Key is null)
        {
            await slot.Publication.StampAsync(connection, cancellationToken);
            _slot = await slot.FindAsync(connection, _table.Table, cancellationToken);
            RowChange<T>[] clear = _at.MustClear ? [new(ChangeKind.Clear, default, default, _at.Time)] : [];
            _at = _at with { Lsn = point, Last = new(point, null), MustClear = false, Mark = _table.MarkWith(_slot) };
            yield return new(clear, _at.Write(), Behind);
        }
        else
        {
            await foreach (var batch in FollowAsync(connection, point, cancellationToken))
                yield return batch;
        }

        if (!await CheckAsync(connection, cancellationToken))
            yield break;

        await foreach (var rows in (await RowsAsync(connection, cancellationToken)).CopyAsync(snapshot, _at.Key, cancellationToken))
        {
            if (!await CheckAsync(connection, cancellationToken))
                yield break;

            foreach (var batch in await ApplyAsync(connection, rows, null, cancellationToken))
                yield return batch;
        }

        _at = _at with { IsCopied = true, Key = null };
    }

    /// <summary>Emits the transactions that commit before an address. Ends early at a gap.</summary>
    private async IAsyncEnumerable<ChangeBatch<T>> FollowAsync(
        NpgsqlConnection connection, ulong until, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await slot.EvictAsync(connection, cancellationToken);
        await using var log = new ChangeLog(slot, _table, _at, time);

        // The source has caught up when it has read what the log held at the start, and later what it held a second or two ago.
        var (goal, nextGoal, goalSet, isBehind) = (_slot, _slot, time.GetTimestamp(), true);
        var confirmedAt = 0L;
        while (_at.Lsn < until && _gap is null)
        {
            var changes = (await log.ReadAsync(cancellationToken)).FindAll(change => change.Lsn < until);
            var isDue = time.GetElapsedTime(goalSet) >= CheckInterval;
            var canConfirm = confirmedAt < nextGoal.AskedAt && log.Reached >= nextGoal.End;
            if (changes.Count == 0 && !isDue && !isBehind && !canConfirm)
                continue;

            // Check after the read: the server silently starts later if the slot has advanced, and the table may have been altered.
            if (!await CheckAsync(connection, cancellationToken))
                yield break;

            if (log.HasDiverged(_slot.Confirmed!.Value))
            {
                _gap = Restored;
                yield break;
            }

            var committed = LogPosition.Parse(_committed).Lsn;
            if (log.HasReplayed && committed > _slot.Confirmed && committed <= _at.Lsn)
                log.Confirm(committed);

            var batches = await ApplyAsync(connection, changes, _at.Key, cancellationToken);
            var reached = Math.Min(log.Reached, until);
            _at = _gap is null && reached > _at.Lsn ? _at with { Lsn = reached, Steps = 0 } : _at;
            isBehind = !_at.IsCopied || !log.HasReplayed || _at.Lsn < goal.End || _gap is not null;
            confirmedAt = Math.Max(confirmedAt, Array.Find([_slot, nextGoal, goal], seen => seen.End <= _at.Lsn)?.AskedAt ?? 0);
            if (isDue && !isBehind)
                (goal, nextGoal, goalSet) = (nextGoal, _slot, time.GetTimestamp());

            batches[^1] = batches[^1] with { Position = _at.Write(), Waiting = isBehind ? Behind : null, ConfirmedAt = confirmedAt };
            foreach (var batch in batches)
                yield return batch;
        }
    }

    /// <summary>
    /// Moves the position past changes, up to a gap. A row counts as absent if it does not fit, or has a key above
    /// <paramref name="lastKey"/>, so an update may become an insert or a delete.
    /// </summary>
    private async Task<List<ChangeBatch<T>>> ApplyAsync(
        NpgsqlConnection connection, List<LoggedChange> changes, string[]? lastKey, CancellationToken cancellationToken)
    {
        changes = [.. changes.TakeWhile(change => (_gap = GapAt(change)) is null)];
        var rows = await _rows.ParseAsync(
            connection, [.. changes.SelectMany(change => new[] { change.Before, change.After }).OfType<string?[]>()],
            lastKey, cancellationToken);
        var (batches, events, cuts) = (new List<ChangeBatch<T>>(), new List<RowChange<T>>(), new Queue<ChangeCut>());
        foreach (var change in changes)
        {
            var (before, after, isCopy) = (Find(change.Before), Find(change.After), change.Relations is null);
            if (before.Error is not null && _at.RejectedBy is null)
            {
                // An earlier build emitted this row, and this build cannot retract it.
                _gap = Retyped;
                break;
            }

            if (isCopy || change.Lsn != _at.Lsn)
                cuts.Enqueue(new(events.Count, _at.Write));

            var next = isCopy ? _at with { Key = _rows.KeyOf(change.After!) } : _at with
            {
                Lsn = change.Lsn,
                Steps = change.Steps,
                Last = new(change.Lsn, change.Time),
                Time = _at.IsCopied ? Latest(change.Time) : _at.Time,
            };
            if (after.Error is { } error && (isCopy || (_at.Lsn, _at.Steps) != (next.Lsn, next.Steps - 1)))
            {
                next = next with { RejectedBy = _rows.Form };
                var past = isCopy ? next : next with { Steps = next.Steps - 1 };
                batches.Add(new(events, _at.Write(), Behind) { Cuts = cuts });
                batches.Add(new([], past.Write(), Behind, _rows.LetterOf(change.After!, error)));
                (events, cuts) = ([], []);
            }

            if (before.Exists || after.Exists || change.IsTruncation)
            {
                var kind = change.IsTruncation ? ChangeKind.Clear
                    : !before.Exists ? ChangeKind.Insert
                    : after.Exists ? ChangeKind.Update
                    : ChangeKind.Delete;
                events.Add(new(kind, before.Row, after.Row, next.Time));
            }

            _at = next;
        }

        return [.. batches, new(events, _at.Write(), Behind) { Cuts = cuts }];

        (bool Exists, T? Row, string? Error) Find(string?[]? text) =>
            text is not null && rows.TryGetValue(text, out var found) ? (found.Error is null, found.Row, found.Error) : default;
    }

    private async Task<TextRows<T>> RowsAsync(NpgsqlConnection connection, CancellationToken cancellationToken) =>
        new(shape, _table, new RowMaker<T>(shape, _table.Table, await PostgresType.FindAsync(connection, _table.Table, cancellationToken)));

    private string? GapAt(LoggedChange change) => change switch
    {
        { Relations: null } => null,
        { IsPartial: true } => "A change was logged without REPLICA IDENTITY FULL, or without a column that the stream reads.",
        _ when !_table.Leaves.IsSupersetOf(change.Relations) => "The log has changes of a table that is not a partition of this one.",
        { IsTruncation: true } when !_table.Leaves.SetEquals(change.Relations) => "A partition was truncated.",
        _ => null,
    };

    /// <summary>Reloads the table's and the slot's metadata. Returns false at a gap.</summary>
    private async Task<bool> CheckAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        try
        {
            _table = await ReplicatedTable.FindAsync(connection, name, shape, cancellationToken);
        }
        catch (ClusterException)
        {
            // The application must be able to write to a table that the stream refuses.
            await slot.Publication.KeepTableWritableAsync(connection, cancellationToken);
            throw;
        }

        await slot.Publication.KeepTableWritableAsync(connection, cancellationToken);
        await _table.RequireOldRowsAsync(connection, _at.Mark, cancellationToken);
        _slot = await slot.FindAsync(connection, _table.Table, cancellationToken);
        if (_at.Mark is null && _table.Unlogged is { } unlogged)
            throw new ClusterException(unlogged);

        if (_gap is null && _at.Mark is { } before)
        {
            var now = _table.MarkWith(_slot);
            var wasUnlogged = _at.WasUnlogged || _table.Unlogged is not null;
            _gap = _slot.Confirmed is null ? $"The replication slot {slot.Name} was dropped, invalidated or lost in a failover."
                : _slot.Confirmed > _at.Lsn ? $"The replication slot {slot.Name} is ahead of the stream, as after a restore of the cluster."
                : _slot.End < _at.Lsn ? Restored
                : wasUnlogged ? "A partition was unlogged."
                : await _table.FindGapAsync(connection, before, now, cancellationToken);
            _at = _at with { WasUnlogged = wasUnlogged, Mark = _gap is null ? now : before };
        }

        return _gap is null;
    }

    /// <summary>Commit times are not quite in commit order, and clocks can be set back.</summary>
    private DateTime Latest(DateTime other) => other > _at.Time ? other : _at.Time;
}
