using Npgsql.Replication;
using Npgsql.Replication.PgOutput;
using Npgsql.Replication.PgOutput.Messages;
using NpgsqlTypes;

namespace Cluster.Silo.Streams.Inputs.Changes;

/// <summary>
/// A replication session that decodes the changes after a position. It begins at the position's last transaction, or at the slot if that
/// is later, to check that the server still has the same history.
/// </summary>
/// <remarks>Columns that are not among <c>columns</c> are NULL. If <c>isAtomic</c>, batches are larger.</remarks>
internal sealed class ChangeLog(ChangeSlot slot, HashSet<string>? columns, LogPosition start, bool isAtomic, TimeProvider time)
    : IAsyncDisposable
{
    /// <summary>A transaction is split only if it has more changes than this, or more characters than <see cref="MaxText"/>.</summary>
    public const int MaxRows = 4096;

    public const int MaxText = 4_000_000;

    /// <summary>Stands for a large value that an update did not repeat. No text of PostgreSQL has a NUL.</summary>
    public const string Unchanged = "\0";

    /// <summary>A look ahead gives up after this many batches, which is a second if they are small.</summary>
    private const int MaxPeeked = 20;

    /// <summary>The limits of an atomic batch between transactions and within one. The differences are what is never split.</summary>
    private static readonly (int Rows, long Text)[] AtomicLimits = [(8000, MaxText), (258_000, MaxText + 32_000_000)];

    /// <summary>How long changes accumulate into a batch. Each batch costs the server a few queries.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private static readonly TimeSpan WatchInterval = TimeSpan.FromSeconds(3);

    private readonly SemaphoreSlim _reading = new(1);
    private readonly LogicalReplicationConnection _connection = slot.NewReplication();
    private readonly CancellationTokenSource _closed = new();
    private readonly Dictionary<uint, (uint[] Id, LoggedRelation Shape, bool[] Wanted)> _relations = [];
    private readonly Queue<(List<LoggedChange> Changes, ulong Reached)> _peeked = [];
    private IAsyncEnumerator<PgOutputReplicationMessage>? _messages;
    private Task<bool>? _next;
    private (ulong Lsn, DateTime Time)? _transaction;
    private uint _transactionId;

    /// <summary><see cref="Reached"/>, with the batches of a look ahead.</summary>
    private ulong _received;
    private long _steps;
    private LoggedCommit? _replayed;
    private Task _watching = Task.CompletedTask;
    private long _lastRead;

    /// <summary>All transactions that commit before this address have been returned.</summary>
    public ulong Reached { get; private set; }

    /// <summary>Whether the session has replayed the log up to the position.</summary>
    public bool HasReplayed { get; private set; }

    private (int Rows, long Text) Limit => isAtomic ? AtomicLimits[_transaction is null ? 0 : 1]
        : _transaction is null ? (MaxRows, MaxText)
        : (2 * MaxRows, 2 * MaxText);

    /// <summary>
    /// Whether the log has lost changes before the position, or gained some. A disk image holds the log up to its slot's confirmed
    /// address, so only the rest can differ.
    /// </summary>
    public bool HasDiverged(ulong confirmed)
    {
        if (!HasReplayed)
            return false;
        return _replayed is null ? start.Last.Time is not null && start.Last.Lsn >= confirmed : _replayed != start.Last;
    }

    /// <summary>Lets the server delete its log before an address.</summary>
    public void Confirm(ulong lsn) => _connection.SetReplicationStatus(new NpgsqlLogSequenceNumber(lsn));

    /// <summary>Returns the changes that have arrived, after a short wait if there are none.</summary>
    public async Task<List<LoggedChange>> ReadAsync(CancellationToken cancellationToken)
    {
        (var changes, Reached) = _peeked.Count > 0 ? _peeked.Dequeue() : await NextAsync(cancellationToken);
        HasReplayed |= changes.Count > 0 || (Reached, 0L).CompareTo((start.Lsn, start.Steps)) >= 0;
        return changes;
    }

    /// <summary>Returns the next changes, at least up to an address, and keeps them for later reads. Null if it is too far.</summary>
    public async Task<IEnumerable<LoggedChange>?> PeekAsync(ulong until, CancellationToken cancellationToken)
    {
        var changes = _peeked.SelectMany(batch => batch.Changes);
        while (_received < until && HasRoom())
            _peeked.Enqueue(await NextAsync(cancellationToken));

        return _received < until ? null : changes;

        bool HasRoom() => _peeked.Count < MaxPeeked && changes.Count() < MaxRows && changes.Sum(one => one.Size) < MaxText;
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

    private async Task<(List<LoggedChange>, ulong)> NextAsync(CancellationToken cancellationToken)
    {
        await _reading.WaitAsync(cancellationToken);
        try
        {
            return (_closed.IsCancellationRequested ? throw Ended() : await ReceiveAsync(cancellationToken), _received);
        }
        finally
        {
            _lastRead = time.GetTimestamp();
            _reading.Release();
        }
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
        while (Limit is var (maxRows, maxText) && changes.Count < maxRows && size < maxText)
        {
            // Keepalive messages move this address past other tables' changes. The next transaction cannot commit before it.
            _received = _transaction?.Lsn ?? (ulong)_connection.LastReceivedLsn;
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
        switch (message)
        {
            case BeginMessage begin:
                (_transaction, _steps) = (((ulong)begin.TransactionFinalLsn, begin.TransactionCommitTimestamp), 0);
                _transactionId = begin.TransactionXid;
                return null;
            case CommitMessage commit:
                (_transaction, _received) = (null, (ulong)commit.TransactionEndLsn);
                return null;
            case RelationMessage relation:
                var shape = new LoggedRelation(
                    [.. relation.Columns.Select(column => column.ColumnName)],
                    [.. relation.Columns.Select(column => column.DataTypeId)],
                    [.. relation.Columns.Index().Where(column => column.Item.Flags != 0).Select(column => column.Index)]);
                _relations[relation.RelationId] =
                    ([relation.RelationId], shape, [.. shape.Names.Select(name => columns?.Contains(name) != false)]);
                return null;
            case InsertMessage insert:
                return Change(insert.Relation, null, await ReadRowAsync(insert.Relation, insert.NewRow), isWhole: true);
            case UpdateMessage update:
                // The log has no old key if the key stays the same.
                var old = (update as FullUpdateMessage)?.OldRow ?? (update as IndexUpdateMessage)?.Key;
                var before = old is null ? null : await ReadRowAsync(update.Relation, old);
                var after = await ReadRowAsync(update.Relation, update.NewRow, before);
                return Change(update.Relation, before ?? after, after, update is FullUpdateMessage);
            case DeleteMessage delete:
                var deleted = await ReadRowAsync(delete.Relation, (delete as FullDeleteMessage)?.OldRow ?? ((KeyDeleteMessage)delete).Key);
                return Change(delete.Relation, deleted, null, delete is FullDeleteMessage);
            case TruncateMessage truncate:
                return Change([.. truncate.Relations.Select(relation => relation.RelationId)]);
            default:
                return null;
        }
    }

    private LoggedChange Change(uint[] relations) =>
        new(null, null, relations, _transaction!.Value.Lsn, _steps += 2, _transaction.Value.Time) { Transaction = _transactionId };

    private LoggedChange Change(RelationMessage relation, string?[]? before, string?[]? after, bool isWhole)
    {
        var (id, shape, _) = _relations[relation.RelationId];
        return Change(id) with { Before = before, After = after, Shape = shape, IsWhole = isWhole };
    }

    private async ValueTask<string?[]> ReadRowAsync(RelationMessage relation, ReplicationTuple values, string?[]? before = null)
    {
        var (row, wanted, column) = (new string?[values.NumColumns], _relations[relation.RelationId].Wanted, 0);
        await foreach (var value in values)
        {
            row[column] = !wanted[column] || value.IsDBNull ? null
                : value.IsUnchangedToastedValue ? before?[column] ?? Unchanged
                : await value.Get<string>();
            column++;
        }

        return row;
    }
}
