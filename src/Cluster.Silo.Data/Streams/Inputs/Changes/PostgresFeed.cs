using System.Runtime.CompilerServices;
using Cluster.Data.Pipelines;
using Cluster.Silo.Data.Pairs;
using Cluster.Silo.Sql.Splitting;
using Cluster.Silo.Streams.Inputs.Postgres;
using Cluster.Streams;
using Npgsql;
using NpgsqlTypes;

namespace Cluster.Silo.Streams.Inputs.Changes;

/// <summary>
/// Copies tables in the order of their keys, and then follows their log. An interrupted copy continues in a newer snapshot, after the log
/// has brought the rows that were already copied up to that snapshot.
/// </summary>
internal sealed class PostgresFeed<T>(ChangeSlot slot, FeedEvents<T> events, TimeProvider time) : IChangeFeed<T>
{
    private const string EstimateRows = "SELECT coalesce(sum(greatest(reltuples, 0)), 0)::bigint FROM pg_class WHERE oid = ANY($1::oid[])";
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    private volatile string? _committed;
    private SlotState _slot = null!;

    private LogPosition At { get => events.At; set => events.At = value; }

    private string? Gap { get => events.Gap; set => events.Gap = value; }

    private ReplicatedTable[] Catalogs => Array.ConvertAll(events.Tables, table => table.Catalog);

    private string[] Quoted => Array.ConvertAll(events.Tables, table => table.Catalog.Table.Quoted);

    public void Commit(string position) => _committed = position;

    public async IAsyncEnumerable<ChangeBatch<T>> ReadAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await using var connection = slot.NewConnection();
        await connection.OpenAsync(cancellationToken);
        await slot.CheckServerAsync(connection, cancellationToken);
        while (true)
        {
            await CheckAsync(connection, cancellationToken);
            await events.PrepareAsync(connection, cancellationToken);
            var batches = Gap is not null ? AsyncEnumerable.Empty<ChangeBatch<T>>()
                : At.IsCopied ? FollowAsync(connection, ulong.MaxValue, cancellationToken)
                : CopyAsync(connection, cancellationToken);
            await foreach (var batch in batches)
                yield return batch;

            if (Gap is not null)
            {
                // The results of a query stay as they are during a snapshot, and then change only by what the migration did.
                var isWidened = Array.Exists(events.Tables, table => table.IsWidened)
                    && Gap.EndsWith(ReplicatedTable.OtherShape, StringComparison.Ordinal);
                var isRoutine = events.IsAtomic && (isWidened || Gap.EndsWith(ReplicatedTable.LostPartition, StringComparison.Ordinal));
                yield return events.TakeBatch(Gap);
                var letter = new DeadLetter(
                    "a gap in the changes", $"{events.Names}, after LSN {new NpgsqlLogSequenceNumber(At.Lsn)}",
                    $"{Gap} Changes may be missing. Skipping this event clears the rows and takes a new snapshot.");
                (At, Gap) = (new LogPosition { MustClear = true, Time = events.Latest(time.GetUtcNow().UtcDateTime) }, null);
                yield return isRoutine ? new([], At.Write(), events.Behind) : new([], At.Write(), events.Behind, letter, NeedsSkip: true);
            }
        }
    }

    private async IAsyncEnumerable<ChangeBatch<T>> CopyAsync(
        NpgsqlConnection connection, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        yield return events.TakeBatch(
            $"The snapshot of {events.Names} waits for writing transactions. See pg_stat_activity and pg_prepared_xacts.");
        if (At.Mark is null)
            await slot.CreateAsync(connection, Quoted, cancellationToken);

        await using var snapshot = slot.NewConnection();
        await snapshot.OpenAsync(cancellationToken);
        var point = await slot.BeginSnapshotAsync(snapshot, cancellationToken);
        if (At.Key is null)
        {
            await slot.Publication.StampAsync(connection, cancellationToken);
            _slot = await slot.FindAsync(connection, Quoted, cancellationToken);
            var leaves = Catalogs.SelectMany(table => table.LeafIds).ToArray();
            var expected = (long)(await connection.FindAsync(EstimateRows, [leaves], cancellationToken))!;
            At = At.With(Array.ConvertAll(events.Tables, table => table.Catalog.MarkWith(_slot)));
            for (var table = 0; table < events.Tables.Length && At.MustClear; table++)
                events.Clear(table);

            At = At with { Lsn = point, Last = new(point, null), MustClear = false, Expected = expected };
            yield return events.TakeBatch(events.Behind);
        }
        else
        {
            await foreach (var batch in FollowAsync(connection, point, cancellationToken))
                yield return batch;
        }

        if (!await CheckAsync(connection, cancellationToken))
            yield break;

        foreach (var (number, table) in Catalogs.Index().Skip(At.Table))
        {
            if (!await TableScan.TryLockAsync(snapshot, table, cancellationToken))
            {
                throw new ClusterException(
                    $"{table.Table.Quoted} was truncated or rewritten as its snapshot began. The stream tries again.");
            }

            await foreach (var rows in TableScan.ReadAsync(snapshot, table, number == At.Table ? At.Key : null, cancellationToken))
            {
                // An atomic snapshot counts only after the check that follows it.
                var isDue = !events.IsAtomic || time.GetElapsedTime(_slot.AskedAt) > CheckInterval;
                if (isDue && !await CheckAsync(connection, cancellationToken))
                    yield break;

                var numbered = rows.Select(row => row with { Table = number });
                foreach (var batch in await events.ApplyAsync(connection, numbered, cancellationToken))
                    yield return batch;
            }
        }

        if (await CheckAsync(connection, cancellationToken))
            At = At with { IsCopied = true, Key = null };
    }

    /// <summary>Emits the transactions that commit before an address. Ends early at a gap.</summary>
    private async IAsyncEnumerable<ChangeBatch<T>> FollowAsync(
        NpgsqlConnection connection, ulong until, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await slot.EvictAsync(connection, cancellationToken);
        var columns = Catalogs.SelectMany(table => table.WithInputs).Select(read => read.Column.Name).ToHashSet();
        await using var log = new ChangeLog(slot, columns, At, events.IsAtomic, time);

        // The source has caught up when it has read what the log held at the start, and later what it held a second or two ago.
        var (goal, nextGoal, goalSet, isBehind) = (_slot, _slot, time.GetTimestamp(), true);
        var confirmedAt = 0L;
        while (At.Lsn < until && Gap is null)
        {
            var changes = (await log.ReadAsync(cancellationToken)).FindAll(change => change.Lsn < until);
            var isDue = time.GetElapsedTime(goalSet) >= CheckInterval;
            var canConfirm = confirmedAt < nextGoal.AskedAt && log.Reached >= nextGoal.End;
            var hasProgressToCheck = isDue || isBehind || canConfirm;
            if (changes.Count == 0 && !hasProgressToCheck)
                continue;

            if (Array.Exists(Catalogs, table => table.ReadsGenerated))
                await slot.WaitUntilVisibleAsync(connection, changes, cancellationToken);

            // Check after the read: the server silently starts later if the slot has advanced, and the table may have been altered.
            if (!await CheckAsync(connection, cancellationToken))
                yield break;

            if (log.HasDiverged(_slot.Confirmed!.Value))
            {
                Gap = ChangeSlot.Restored;
                yield break;
            }

            var committed = LogPosition.Parse(_committed).Lsn;
            if (log.HasReplayed && committed > _slot.Confirmed && committed <= At.Lsn)
                log.Confirm(committed);

            var batches = await events.ApplyAsync(connection, changes, cancellationToken);
            var reached = Math.Min(log.Reached, until);
            At = Gap is null && reached > At.Lsn ? At with { Lsn = reached, Steps = 0 } : At;
            At = events.IsAtomic ? await events.Borrowed.HoldAsync(At, [], log, slot, connection, cancellationToken) : At;
            var isStarting = !At.IsCopied || !log.HasReplayed;
            isBehind = isStarting || At.Lsn < goal.End || Gap is not null;
            confirmedAt = Math.Max(confirmedAt, Array.Find([_slot, nextGoal, goal], seen => seen.End <= At.Lsn)?.AskedAt ?? 0);
            if (isDue && !isBehind)
                (goal, nextGoal, goalSet) = (nextGoal, _slot, time.GetTimestamp());

            batches[^1] = batches[^1] with { Position = At.Write(), Waiting = isBehind ? events.Behind : null, ConfirmedAt = confirmedAt };
            foreach (var batch in batches)
                yield return batch;
        }
    }

    /// <summary>Reloads the tables' and the slot's metadata. Returns false at a gap.</summary>
    private async Task<bool> CheckAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        try
        {
            foreach (var table in events.Tables)
                await table.ReloadAsync(connection, cancellationToken);
        }
        catch (ClusterException)
        {
            // The application must be able to write to a table that the stream refuses.
            await slot.Publication.KeepTableWritableAsync(connection, cancellationToken);
            throw;
        }

        await slot.Publication.KeepTableWritableAsync(connection, cancellationToken);
        ReplicatedTable.ThrowIfOverlapping(Catalogs);
        foreach (var (number, table) in events.Tables.Index().Where(table => table.Item.NeedsOldRows))
            await table.Catalog.RequireOldRowsAsync(connection, At.Mark is null ? null : At.MarkOf(number), cancellationToken);

        _slot = await slot.FindAsync(connection, Quoted, cancellationToken);
        var unlogged = Catalogs.Select(table => table.Unlogged).OfType<string>().FirstOrDefault();
        if (At.Mark is null && unlogged is not null)
            throw new ClusterException(unlogged);

        if (Gap is null && At.Mark is not null)
        {
            At = At with { WasUnlogged = At.WasUnlogged || unlogged is not null };
            Gap = slot.FindGap(_slot, At.Lsn)
                ?? (At.WasUnlogged ? "A partition was unlogged." : await FollowCatalogsAsync(connection, cancellationToken));
        }

        return Gap is null;
    }

    /// <summary>Brings the position's marks up to date, or returns the reason for a gap.</summary>
    private async Task<string?> FollowCatalogsAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        var marks = Array.ConvertAll(Catalogs, table => table.MarkWith(_slot));
        foreach (var (number, table) in Catalogs.Index())
        {
            if (await table.FindGapAsync(connection, At.MarkOf(number), marks[number], cancellationToken) is { } gap)
                return marks.Length == 1 ? gap : $"{table.Table.Quoted}: {gap}";
        }

        At = At.With(marks);
        return null;
    }
}
