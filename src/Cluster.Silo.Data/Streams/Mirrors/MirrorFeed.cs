using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Cluster.Silo.Streams.Inputs.Changes;
using Cluster.Silo.Streams.Inputs.Postgres;
using Cluster.Silo.Streams.Mirrors.Refills;
using Cluster.Streams;
using Npgsql;
using NpgsqlTypes;

namespace Cluster.Silo.Streams.Mirrors;

/// <summary>
/// Reads one log for all plain copies of a stream, and takes snapshots for those that need one. Only the loss of the log is a gap for all.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "ReadAsync disposes its snapshot.")]
internal sealed class MirrorFeed : IChangeFeed<DatabaseRow>
{
    private const string Behind = "PostgreSQL is decoding its log for the copies.";
    private const string Beginning = "The snapshot waits for writing transactions. See pg_stat_activity and pg_prepared_xacts.";

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(3);

    private readonly ChangeSlot _slot;
    private readonly MirrorEvents _events;
    private readonly CopyVerdicts _verdicts;
    private readonly TimeProvider _time;
    private readonly MirrorCatalog _catalog;
    private readonly MirrorPublication _publication;
    private readonly Dictionary<string, long> _failedAt = [];

    /// <summary>The ends of the server's log, about one a second, that the position has yet to reach.</summary>
    private readonly List<SlotState> _goals = [];
    private volatile string? _committed;
    private MirrorSnapshot? _snapshot;
    private SlotState _server = null!;
    private long? _confirmedAt;
    private string? _gap;

    public MirrorFeed(ChangeSlot slot, MirrorEvents events, CopyVerdicts verdicts, TimeProvider time)
    {
        (_slot, _events, _verdicts, _time) = (slot, events, verdicts, time);
        (_catalog, _publication) = (new(events, time), new(slot.Publication, events, time));
    }

    private LogPosition At { get => _events.At; set => _events.At = value; }

    private IEnumerable<MirroredTable> Due => _events.Tables.Where(copy => copy is { NeedsSnapshot: true, Membership: not 0 }
        && (copy.TakesChanges || copy.Budget.NextAt <= _time.GetUtcNow())
        && (!_failedAt.TryGetValue(copy.Name, out var at) || _time.GetElapsedTime(at) > RetryInterval));

    public void Commit(string position) => _committed = position;

    public async IAsyncEnumerable<ChangeBatch<DatabaseRow>> ReadAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await using var connection = _slot.NewConnection();
        await connection.OpenAsync(cancellationToken);
        await _slot.CheckServerAsync(connection, cancellationToken);
        if (At is { Mirror: null, IsCopied: true })
            await EarlierPosition.AdoptAsync(connection, _slot, _events, cancellationToken);

        _catalog.FollowPlan();
        try
        {
            while (true)
            {
                if (!At.IsCopied)
                {
                    await ResetAsync(connection, cancellationToken);
                    yield return _events.TakeBatch(Beginning);
                    await BeginAsync(connection, cancellationToken);
                }

                await foreach (var batch in FollowAsync(connection, cancellationToken))
                    yield return batch;

                await EndSnapshotAsync();
                yield return _events.TakeBatch(_gap);
                var letter = new DeadLetter(
                    "a gap in the changes", $"all copies, after LSN {new NpgsqlLogSequenceNumber(At.Lsn)}",
                    $"{_gap} Changes may be missing. Skipping this event takes a new snapshot, and the copies keep their rows until then.");
                (At, _gap) = (new LogPosition { Time = At.Time }, null);
                yield return new([], _events.WritePosition(), Beginning, letter, NeedsSkip: true);
            }
        }
        finally
        {
            await EndSnapshotAsync();
        }
    }

    private async Task ResetAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        At = new LogPosition { Time = At.Time };
        foreach (var (number, copy) in _events.Tables.Index().Where(one => one.Item.NeedsPublishing).ToList())
            _events.Set(number, copy.Waiting());

        await _catalog.RefreshAsync(connection, cancellationToken);
    }

    /// <summary>Creates the slot and the first snapshot, at whose address the log begins.</summary>
    private async Task BeginAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        string[] sources = [.. _events.Tables.Where(copy => copy.NeedsSnapshot).Select(copy => copy.Sources[^1]).Distinct()];
        await _slot.CreateAsync(connection, sources, cancellationToken);
        await _publication.RefreshAsync(connection, cancellationToken);
        _snapshot = new(_slot, _events, _catalog, Due, _time);
        var point = await _snapshot.Point.WaitAsync(cancellationToken);
        await _slot.Publication.StampAsync(connection, cancellationToken);
        _events.Publication = await _publication.RefreshAsync(connection, cancellationToken);
        At = At with { IsCopied = true, Lsn = point, Last = new(point, null) };
        _goals.Clear();
    }

    /// <summary>Ends at a gap.</summary>
    private async IAsyncEnumerable<ChangeBatch<DatabaseRow>> FollowAsync(
        NpgsqlConnection connection, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        if (!await CheckAsync(connection, [], cancellationToken))
            yield break;

        await _slot.EvictAsync(connection, cancellationToken);
        await using var log = new ChangeLog(_slot, null, At, isAtomic: true, _time);
        List<LoggedChange> unread = [];
        while (true)
        {
            if (_snapshot is null && Due.Any())
            {
                // The log may pass the address of a snapshot that is slow to begin. It is then taken again.
                _snapshot = new(_slot, _events, _catalog, Due, _time);
                await Task.WhenAny(_snapshot.Point, Task.Delay(CheckInterval, _time, cancellationToken));
            }

            unread = unread.Count > 0 ? unread : await log.ReadAsync(cancellationToken);
            var hasReachedGoal = _goals is [var goal, ..] && log.Reached >= goal.End;
            var hasNews = unread.Count > 0 || _snapshot is { Point.IsCompleted: true } || hasReachedGoal;
            if (!hasNews && _time.GetElapsedTime(_server.AskedAt) < CheckInterval)
                continue;

            // Check after the read: the server silently starts later if the slot has advanced, and the tables may have been altered.
            if (await CheckAsync(connection, unread, cancellationToken) && log.HasDiverged(_server.Confirmed!.Value))
                _gap = ChangeSlot.Restored;

            if (_gap is not null)
                yield break;

            Confirm(log);
            var until = await FindPointAsync() ?? ulong.MaxValue;
            var changes = unread.FindAll(change => change.Lsn < until);
            unread.RemoveRange(0, changes.Count);
            var rows = new MirrorRows(_events, Behind);
            foreach (var batch in await rows.FollowAsync(connection, _catalog, changes, cancellationToken))
                yield return batch;

            var reached = Math.Min(log.Reached, until);
            At = reached > At.Lsn ? At with { Lsn = reached, Steps = 0 } : At;
            At = await rows.Borrowed.HoldAsync(At, unread, log, _slot, connection, cancellationToken);
            if (At.Lsn >= until)
                NoteCaughtUp(_snapshot!.AskedAt);

            yield return TakeBatch(log);
            if (At.Lsn < until)
                continue;

            if (At.Last.Time is null || At.Last.Lsn < until)
            {
                await foreach (var batch in _snapshot!.ReadAsync(connection, cancellationToken))
                    yield return batch;
            }

            await EndSnapshotAsync();
            yield return _events.TakeBatch(Behind);
        }
    }

    /// <summary>Returns the snapshot's address if it has begun. If the server has no slot for it, the other copies continue.</summary>
    private async Task<ulong?> FindPointAsync()
    {
        try
        {
            return _snapshot is { Point.IsCompleted: true } ? await _snapshot.Point : null;
        }
        catch (Exception e) when (e is ClusterException or PostgresException)
        {
            foreach (var (number, copy) in _events.Tables.Index().IntersectBy(Due, one => one.Item).ToList())
            {
                _failedAt[copy.Name] = _time.GetTimestamp();
                _events.Set(number, copy.Phase == CopyPhase.Waiting ? copy.Waiting($"Its snapshot cannot begin. {e.Message}") : copy);
            }

            await EndSnapshotAsync();
            return null;
        }
    }

    private void NoteCaughtUp(long timestamp)
    {
        _confirmedAt = Math.Max(_confirmedAt ?? 0, timestamp);
        _events.CaughtUpAt = _time.GetUtcNow() - _time.GetElapsedTime(_confirmedAt.Value);
    }

    private void Confirm(ChangeLog log)
    {
        var committed = Interlocked.Exchange(ref _committed, null) is { } position ? LogPosition.Parse(position).Lsn : 0;
        if (log.HasReplayed && committed > _server.Confirmed && committed <= At.Lsn)
            log.Confirm(committed);
    }

    /// <summary>The source has caught up if it has read what the log held a second or two ago.</summary>
    private ChangeBatch<DatabaseRow> TakeBatch(ChangeLog log)
    {
        if (log.HasReplayed && _goals.FindLastIndex(goal => goal.End <= At.Lsn) is >= 0 and var last)
        {
            NoteCaughtUp(_goals[last].AskedAt);
            _goals.RemoveRange(0, last + 1);
        }

        var isBehind = _confirmedAt is not { } at || _time.GetElapsedTime(at) > 3 * CheckInterval;
        var batch = _events.TakeBatch(isBehind ? Behind : null) with { ConfirmedAt = _confirmedAt ?? 0 };
        _events.Prune();
        return batch;
    }

    /// <summary>Reloads the slot, the tables and the publication. Returns false at a gap.</summary>
    private async Task<bool> CheckAsync(NpgsqlConnection connection, List<LoggedChange> read, CancellationToken cancellationToken)
    {
        _server = await _slot.FindAsync(connection, [], cancellationToken);
        if (_time.GetElapsedTime(_goals.LastOrDefault()?.AskedAt ?? _confirmedAt ?? 0) >= CheckInterval)
            _goals.Add(_server);

        _gap = _slot.FindGap(_server, At.Lsn);
        if (_gap is not null)
            return false;

        await _slot.WaitUntilVisibleAsync(connection, read, cancellationToken);
        await _verdicts.FollowAsync(_events, cancellationToken);
        await _catalog.RefreshAsync(connection, cancellationToken);
        var version = await _publication.RefreshAsync(connection, cancellationToken);
        if (version is null || version != _events.Publication)
            _gap = "The stream's publication was altered or dropped, or reset by a restore of the database.";

        return _gap is null;
    }

    private async Task EndSnapshotAsync()
    {
        if (_snapshot is not { } snapshot)
            return;

        if (snapshot.Failed is { } name)
            _failedAt[name] = _time.GetTimestamp();

        _snapshot = null;
        await snapshot.DisposeAsync();
    }
}
