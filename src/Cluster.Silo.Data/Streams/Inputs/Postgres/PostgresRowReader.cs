using Cluster.Streams;
using Microsoft.Extensions.Logging;
using Npgsql;

namespace Cluster.Silo.Streams.Inputs.Postgres;

/// <summary>Reads a table's rows up to a key that no open insert is below, and the rows that appear in its gaps later.</summary>
internal sealed class PostgresRowReader<T>(
    Func<CancellationToken, Task<NpgsqlConnection>> connect,
    PostgresTable table,
    PostgresColumn key,
    RowMaker<T> maker,
    RowPosition position,
    ILogger logger,
    TimeProvider time) : IStreamReader<T>
{
    /// <summary>The planner overestimates the catalog query, and would JIT-compile it each time. Values may be read as text.</summary>
    private const string Settings = "SET LOCAL lock_timeout = '1s'; SET LOCAL jit = off; SET LOCAL TIME ZONE 'UTC'; "
        + "SET LOCAL DateStyle = ISO; SET LOCAL IntervalStyle = postgres; SET LOCAL extra_float_digits = 3";

    /// <summary>In a busy table the newest rows always wait for a moment. That is not reported while rows keep coming.</summary>
    private static readonly TimeSpan Flowing = TimeSpan.FromMilliseconds(500);

    private static readonly TimeSpan LongWait = TimeSpan.FromMinutes(1);
    private readonly RowHorizon _horizon = new(table.Quoted, time);
    private readonly string _key = $"t.{key.Quoted}";
    private readonly List<long> _keys = [];
    private readonly KeyGaps _gaps = new(position.Gaps);
    private RowPosition _at = position with { Gaps = null };
    private Action? _passBad;
    private TableMark _seen;
    private long? _waitingSince;
    private long? _lastRows;

    public string Position => (_at with { Gaps = _gaps.ToArray() }).Write();

    public string Title => table.Quoted;

    public string? Waiting { get; private set; }

    public bool IsBlocked { get; private set; }

    public DeadLetter? Bad { get; private set; }

    private string Unread => $"FROM {table.Quoted} t WHERE {_key} {(_at.Taken > 0 ? ">=" : ">")} $1";

    public void PassBad()
    {
        _passBad!();
        Bad = null;
    }

    public string PlaceOf(int index) => Place(_keys[index]);

    public async ValueTask<bool> ReadAsync(ICollection<T> events, int limit, CancellationToken cancellationToken)
    {
        (Waiting, IsBlocked, Bad) = (null, false, null);
        _keys.Clear();
        var hasMore = false;
        await using var connection = await connect(cancellationToken);
        try
        {
            // The first query locks the table, so it cannot be truncated between the checks and the read.
            await using var transaction = await connection.BeginTransactionAsync(cancellationToken);
            await connection.ExecuteAsync(Settings, [], cancellationToken);
            hasMore = await ReadAsync(connection, events, limit, cancellationToken);
        }
        catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.LockNotAvailable)
        {
            Waiting = $"Another transaction has locked {table.Quoted}, as TRUNCATE, ALTER TABLE and VACUUM FULL do. pg_locks names it.";
        }

        _waitingSince = Waiting is null ? null : _waitingSince ?? time.GetTimestamp();
        if (_waitingSince is { } since && time.GetElapsedTime(since) >= LongWait)
        {
            logger.ReaderWaits(Waiting!);
            _waitingSince = null;
        }

        return hasMore;
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    private async Task<bool> ReadAsync(NpgsqlConnection connection, ICollection<T> events, int limit, CancellationToken cancellationToken)
    {
        var greatest = await connection.FindAsync($"SELECT max({_key})::bigint {Unread}", [_at.Key], cancellationToken) as long?;
        var state = await TableState.FindAsync(connection, table, key, cancellationToken);
        if (await RewindAsync(connection, state, cancellationToken))
            return true;

        var order = state.IsUnique ? _key : $"{_key}, t.tableoid, t.ctid";
        if (!_gaps.IsEmpty)
        {
            var bad = await SelectGapsAsync(connection, order, state.IsIndexed, events, limit, cancellationToken);
            Bad = await DescribeAsync(connection, order, bad, cancellationToken);
            if (Bad is not null || _keys.Count == limit)
                return true;
        }

        if (!IsUnread(_horizon.Key))
        {
            // Reading a key that the sequence has yet to reach would pass over all rows that it numbers until then.
            var ceiling = greatest > state.LastKey ? state.LastKey : greatest;
            var top = greatest ?? _at.Key;
            if (!IsUnread(ceiling) && state.LastKey < top)
            {
                Waiting = $"{table.Quoted} has the key {top}, but its sequence is at {state.LastKey}. Rows with keys up to {_at.Key} are "
                    + $"not read any more. Run SELECT setval('{state.Sequence}', {top}), or drop the default of {key.Name}.";
                IsBlocked = true;
                return false;
            }

            var reason = await _horizon.AdvanceAsync(connection, state.Relations, IsUnread(ceiling) ? ceiling : null, cancellationToken);
            if (!IsUnread(_horizon.Key))
            {
                Waiting = _lastRows is { } then && time.GetElapsedTime(then) < Flowing ? null : reason;
                return false;
            }
        }

        _lastRows = time.GetTimestamp();
        var unfit = await SelectAsync(connection, order, state, events, limit, cancellationToken);
        Bad = await DescribeAsync(connection, order, unfit, cancellationToken);
        return true;
    }

    private async Task<DeadLetter?> DescribeAsync(NpgsqlConnection connection, string order, BadRow? bad, CancellationToken stop)
    {
        if (bad is null)
            return null;

        var findRow = $"SELECT to_json(r.*)::text FROM (SELECT {maker.Named(key)} FROM {table.Quoted} t "
            + $"WHERE {_key} = $1 ORDER BY {order} OFFSET $2 LIMIT 1) r";
        var row = await connection.FindAsync(findRow, [bad.Key, bad.Taken], stop);
        return new(row as string ?? "", Place(bad.Key), $"The row does not fit {typeof(T).Name}: {bad.Error}");
    }

    /// <summary>Follows the table when its keys were set back. Returns whether this read has to end here.</summary>
    private async Task<bool> RewindAsync(NpgsqlConnection connection, TableState state, CancellationToken cancellationToken)
    {
        var (next, isInDoubt) = await KeyRestart.CheckAsync(connection, table, key, state, _at, cancellationToken);
        var isSame = !isInDoubt && next.Key == _at.Key;
        if (!isSame || _seen != state.Mark)
        {
            _horizon.Reset();
            _seen = state.Mark;
        }

        if (isSame)
        {
            _at = next;
            return false;
        }

        if (isInDoubt)
        {
            // Without its hashes the mark fits no table, so the doubt stays when the sequence passes the position again.
            // A stream does not take the position of a read that it stops at, so only the next read reports the doubt.
            var before = _at;
            (_at, _passBad) = (_at with { Mark = new(0, 0, 0, _at.Mark?.Writer ?? 0) }, () => MoveBack(next));
            Bad = _at != before ? null : new("", $"{table.Quoted}, {key.Name} up to {_at.Key}",
                "The table or its sequence was reset, restored or altered, and rows with these keys were written since they were read. "
                + $"If they are the old rows, skip them. If they are new, give them keys above {_at.Key}.");
            return true;
        }

        logger.KeysBeginAgain(table.Quoted, _at.Key);
        MoveBack(next);
        return true;
    }

    private void MoveBack(RowPosition to)
    {
        _at = to;
        _gaps.KeepUpTo(to.Key);
    }

    /// <summary>Reads the rows that have appeared in the gaps. Returns the row that does not fit, if it stops at one.</summary>
    private async Task<BadRow?> SelectGapsAsync(
        NpgsqlConnection connection, string order, bool isIndexed, ICollection<T> events, int limit, CancellationToken cancellationToken)
    {
        // The inner array makes the planner probe the index for each gap, instead of scanning the table in the order of its keys.
        var isInGap = isIndexed
            ? $"{_key} = ANY (ARRAY(SELECT unnest(ARRAY(SELECT {_key} FROM {table.Quoted} t "
                + $"WHERE {_key} > ($1)[i] AND {_key} <= ($1)[i + 1] ORDER BY 1 LIMIT $2)) FROM generate_series(1, cardinality($1), 2) i))"
            : $"width_bucket({_key}::bigint - 1, $1) % 2 = 1";
        await using var select = connection.Command(
            $"SELECT {maker.Selected}, {_key}::bigint, t.xmin FROM {table.Quoted} t WHERE {isInGap} ORDER BY {order} LIMIT $2",
            _gaps.Bounds, limit + 1L + _gaps.Taken);
        await using var rows = await select.ExecuteReaderAsync(cancellationToken);
        for (var (hasRow, number) = (await rows.ReadAsync(cancellationToken), 0); hasRow && _keys.Count < limit;)
        {
            var at = KeyOf(rows);
            var isUnread = number >= _gaps.TakenOf(at);
            var error = isUnread ? maker.TryAdd(rows, events) : null;
            hasRow = await rows.ReadAsync(cancellationToken);
            var hasTwin = hasRow && KeyOf(rows) == at;
            if (error is not null)
            {
                _passBad = () => _gaps.Take(at, hasTwin);
                return new(at, number, error);
            }

            if (isUnread)
            {
                _keys.Add(at);
                _gaps.Take(at, hasTwin);
            }

            number = hasTwin ? number + 1 : 0;
        }

        return null;
    }

    /// <summary>Reads up to the horizon. Returns the row that does not fit, if it stops at one.</summary>
    private async Task<BadRow?> SelectAsync(
        NpgsqlConnection connection, string order, TableState now, ICollection<T> events, int limit, CancellationToken cancellationToken)
    {
        // One row more shows whether the last key has further rows.
        await using var select = connection.Command(
            $"SELECT {maker.Selected}, {_key}::bigint, t.xmin {Unread} AND {_key} <= $2 ORDER BY {order} LIMIT $3",
            _at.Key, _horizon.Key, limit + 1L + _at.Taken);
        await using var rows = await select.ExecuteReaderAsync(cancellationToken);
        var hasRow = await rows.ReadAsync(cancellationToken);
        for (var taken = 0; taken < _at.Taken && hasRow && KeyOf(rows) == _at.Key; taken++)
            hasRow = await rows.ReadAsync(cancellationToken);

        while (hasRow && _keys.Count < limit)
        {
            var (at, mark) = (KeyOf(rows), now.Mark with { Writer = rows.GetFieldValue<uint>(rows.FieldCount - 1) });
            var error = maker.TryAdd(rows, events);
            hasRow = await rows.ReadAsync(cancellationToken);
            var takenBefore = at == _at.Key ? _at.Taken : 0;
            var next = new RowPosition(at, hasRow && KeyOf(rows) == at ? takenBefore + 1 : 0, mark);
            if (error is not null)
            {
                _passBad = () => Advance(next, at - 1);
                return new(at, takenBefore, error);
            }

            _keys.Add(at);
            Advance(next, at - 1);
        }

        if (!hasRow)
            Advance(_at with { Key = _horizon.Key, Taken = 0 }, _horizon.Key);

        return null;

        void Advance(RowPosition to, long lastMissing)
        {
            if (!now.IsGenerated)
                _gaps.Add(_at.Key, lastMissing);

            _at = to;
        }
    }

    private static long KeyOf(NpgsqlDataReader row) => row.GetInt64(row.FieldCount - 2);

    private bool IsUnread(long? at) => at > _at.Key || (at == _at.Key && _at.Taken > 0);

    private string Place(long at) => $"{table.Quoted}, {key.Name} {at}";

    /// <summary>A row that does not fit, with the number of rows of its key before it.</summary>
    private sealed record BadRow(long Key, int Taken, string Error);
}

internal static partial class PostgresLog
{
    [LoggerMessage(1, LogLevel.Warning, "A stream has been waiting for a minute. {Reason}")]
    public static partial void ReaderWaits(this ILogger logger, string reason);

    [LoggerMessage(2, LogLevel.Warning, "{Table} was truncated or its sequence set back. New rows with keys up to {Key} are read, too.")]
    public static partial void KeysBeginAgain(this ILogger logger, string table, long key);
}
