using Npgsql.Replication;
using Npgsql.Replication.PgOutput;
using Npgsql.Replication.PgOutput.Messages;
using NpgsqlTypes;

namespace Cluster.Silo.Streams.Inputs.Changes;

/// <summary>A change with its rows as text. It is a truncation if it has no row.</summary>
/// <param name="Before">The old row.</param>
/// <param name="After">The new row.</param>
/// <param name="Relations">The tables or partitions; null for a row of a snapshot.</param>
/// <param name="IsPartial">Whether the log lacks some of the values.</param>
/// <param name="Lsn">The address of the transaction's commit record.</param>
/// <param name="Steps">The <see cref="LogPosition.Steps"/> after the change.</param>
/// <param name="Time">The commit time.</param>
internal sealed record LoggedChange(
    string?[]? Before, string?[]? After, uint[]? Relations = null, bool IsPartial = false, ulong Lsn = 0, long Steps = 0,
    DateTime Time = default)
{
    public bool IsTruncation => Before is null && After is null;

    public long Size => (Before ?? []).Concat(After ?? []).Sum(value => value?.Length ?? 0L);
}

/// <summary>
/// A replication session that decodes the changes after a position. It begins at the position's last transaction, or at the slot if that
/// is later, to check that the server still has the same history.
/// </summary>
internal sealed class ChangeLog(ChangeSlot slot, ReplicatedTable table, LogPosition start, TimeProvider time) : IAsyncDisposable
{
    /// <summary>A transaction is split only if it has more changes than this, or more characters than <see cref="MaxText"/>.</summary>
    public const int MaxRows = 4096;

    public const int MaxText = 4_000_000;

    /// <summary>How long changes accumulate into a batch. Each batch costs the server a few queries.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private static readonly TimeSpan WatchInterval = TimeSpan.FromSeconds(3);

    private readonly SemaphoreSlim _reading = new(1);
    private readonly LogicalReplicationConnection _connection = slot.NewReplication();
    private readonly CancellationTokenSource _closed = new();
    private readonly Dictionary<string, int> _places = table.Columns.Index().ToDictionary(at => at.Item.Column.Name, at => at.Index);
    private IAsyncEnumerator<PgOutputReplicationMessage>? _messages;
    private Task<bool>? _next;
    private (ulong Lsn, DateTime Time)? _transaction;
    private long _steps;
    private bool _isPartial;
    private LoggedCommit? _replayed;
    private Task _watching = Task.CompletedTask;
    private long _lastRead;

    /// <summary>All transactions that commit before this address have been returned.</summary>
    public ulong Reached { get; private set; }

    /// <summary>Whether the session has replayed the log up to the position.</summary>
    public bool HasReplayed { get; private set; }

    /// <summary>
    /// Whether the log has lost changes before the position, or gained some. A disk image holds the log up to its slot's confirmed
    /// address, so only the rest can differ.
    /// </summary>
    public bool HasDiverged(ulong confirmed) =>
        HasReplayed && (_replayed is null ? start.Last.Time is not null && start.Last.Lsn >= confirmed : _replayed != start.Last);

    /// <summary>Lets the server delete its log before an address.</summary>
    public void Confirm(ulong lsn) => _connection.SetReplicationStatus(new NpgsqlLogSequenceNumber(lsn));

    /// <summary>Returns the changes that have arrived, after a short wait if there are none.</summary>
    public async Task<List<LoggedChange>> ReadAsync(CancellationToken cancellationToken)
    {
        await _reading.WaitAsync(cancellationToken);
        try
        {
            var changes = _closed.IsCancellationRequested ? throw Ended() : await ReceiveAsync(cancellationToken);
            HasReplayed |= changes.Count > 0 || (Reached, 0L).CompareTo((start.Lsn, start.Steps)) >= 0;
            return changes;
        }
        finally
        {
            _lastRead = time.GetTimestamp();
            _reading.Release();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _closed.CancelAsync();
        await _watching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await CloseAsync();
        _closed.Dispose();
        _reading.Dispose();
    }

    private static ClusterException Ended() => new("PostgreSQL has ended the replication session.");

    /// <summary>
    /// A server that shuts down waits until each session has confirmed the whole log, or has ended. A stream that is blocked, perhaps by
    /// calls to that very server, would keep it waiting forever.
    /// </summary>
    private async Task WatchAsync()
    {
        do
            await Task.Delay(WatchInterval, time, _closed.Token);
        while (time.GetElapsedTime(_lastRead) < WatchInterval || await slot.CheckWhileBlockedAsync(_closed.Token));

        await _reading.WaitAsync(_closed.Token);
        await _closed.CancelAsync();
        await CloseAsync();
        _reading.Release();
    }

    private async Task<List<LoggedChange>> ReceiveAsync(CancellationToken cancellationToken)
    {
        await using var cancelling = cancellationToken.Register(_closed.Cancel);
        if (_messages is null)
        {
            await _connection.Open(cancellationToken);
            _messages = _connection.StartReplication(
                new PgOutputReplicationSlot(slot.Name), new PgOutputReplicationOptions(slot.Name, PgOutputProtocolVersion.V1),
                _closed.Token, new NpgsqlLogSequenceNumber(start.Last.Lsn)).GetAsyncEnumerator(CancellationToken.None);
            _watching = WatchAsync();
        }

        var (changes, size, hasWaited) = (new List<LoggedChange>(), 0L, false);
        while ((_transaction is null ? 1 : 2) is var room && changes.Count < room * MaxRows && size < room * MaxText)
        {
            // Keepalive messages move this address past other tables' changes. The next transaction cannot commit before it.
            Reached = _transaction?.Lsn ?? (ulong)_connection.LastReceivedLsn;
            _next ??= _messages.MoveNextAsync().AsTask();
            if (_transaction is null && !_next.IsCompleted)
            {
                if (hasWaited)
                    break;

                await Task.Delay(Pause, time, cancellationToken);
                hasWaited = true;
                continue;
            }

            var message = await _next ? _messages.Current : throw Ended();
            _next = null;
            if (await DecodeAsync(message) is not { } change)
                continue;

            if ((change.Lsn, 0L).CompareTo((start.Lsn, start.Steps)) < 0)
                _replayed = new(change.Lsn, change.Time);

            if ((change.Lsn, change.Steps).CompareTo((start.Lsn, start.Steps)) > 0)
            {
                changes.Add(change);
                size += change.Size;
            }
        }

        return changes;
    }

    private async Task CloseAsync()
    {
        // A canceled or broken session throws as it ends. The reader has already reported the cause, or does not need it.
        await (_next ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await (_messages?.DisposeAsync().AsTask() ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _connection.DisposeAsync().AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _messages = null;
    }

    private async ValueTask<LoggedChange?> DecodeAsync(PgOutputReplicationMessage message)
    {
        _isPartial = false;
        switch (message)
        {
            case BeginMessage begin:
                (_transaction, _steps) = (((ulong)begin.TransactionFinalLsn, begin.TransactionCommitTimestamp), 0);
                return null;
            case CommitMessage:
                _transaction = null;
                return null;
            case InsertMessage insert:
                return Change(null, await ReadRowAsync(insert.Relation, insert.NewRow), insert.Relation.RelationId);
            case FullUpdateMessage update:
                var before = await ReadRowAsync(update.Relation, update.OldRow);
                return Change(before, await ReadRowAsync(update.Relation, update.NewRow, before), update.Relation.RelationId);
            case FullDeleteMessage delete:
                return Change(await ReadRowAsync(delete.Relation, delete.OldRow), null, delete.Relation.RelationId);
            case TruncateMessage truncate:
                return Change(null, null, [.. truncate.Relations.Select(relation => relation.RelationId)]);
            case UpdateMessage or DeleteMessage:
                _isPartial = true;
                return Change(null, null);
            default:
                return null;
        }
    }

    private LoggedChange Change(string?[]? before, string?[]? after, params uint[] relations) =>
        new(before, after, relations, _isPartial, _transaction!.Value.Lsn, _steps += 2, _transaction.Value.Time);

    private async ValueTask<string?[]> ReadRowAsync(RelationMessage relation, ReplicationTuple values, string?[]? before = null)
    {
        var (row, column, found) = (new string?[_places.Count], 0, 0);
        await foreach (var value in values)
        {
            // An update does not repeat a large value that stays the same.
            if (_places.TryGetValue(relation.Columns[column++].ColumnName, out var i)
                && (before is not null || !value.IsUnchangedToastedValue))
            {
                row[i] = value.IsUnchangedToastedValue ? before![i] : value.IsDBNull ? null : await value.Get<string>();
                found++;
            }
        }

        _isPartial |= found < row.Length;
        return row;
    }
}
