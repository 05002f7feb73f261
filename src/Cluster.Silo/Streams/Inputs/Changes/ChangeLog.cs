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

/// <summary>A replication session that decodes the changes after a position.</summary>
internal sealed class ChangeLog(ChangeSlot slot, ReplicatedTable table, LogPosition start, TimeProvider time) : IAsyncDisposable
{
    /// <summary>A transaction is split only if it has more changes than this, or more characters than <see cref="MostText"/>.</summary>
    public const int MostRows = 4096;

    public const int MostText = 4_000_000;

    /// <summary>Each batch costs the server a few queries, so changes get this long to gather.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private readonly LogicalReplicationConnection _connection = slot.NewReplication();
    private readonly CancellationTokenSource _closed = new();
    private readonly Dictionary<string, int> _places = table.Columns.Index().ToDictionary(at => at.Item.Column.Name, at => at.Index);
    private IAsyncEnumerator<PgOutputReplicationMessage>? _messages;
    private Task<bool>? _next;
    private (ulong Lsn, DateTime Time)? _transaction;
    private long _steps;
    private bool _isPartial;

    /// <summary>All transactions that commit before this address have been returned.</summary>
    public ulong Reached { get; private set; }

    /// <summary>Lets the server delete its log before an address.</summary>
    public void Confirm(ulong lsn) => _connection.SetReplicationStatus(new NpgsqlLogSequenceNumber(lsn));

    /// <summary>Returns the changes that have arrived, after a short wait if there are none.</summary>
    public async Task<List<LoggedChange>> ReadAsync(CancellationToken cancellationToken)
    {
        await using var cancelling = cancellationToken.Register(_closed.Cancel);
        if (_messages is null)
        {
            await _connection.Open(cancellationToken);
            _messages = _connection.StartReplication(
                new PgOutputReplicationSlot(slot.Name), new PgOutputReplicationOptions(slot.Name, PgOutputProtocolVersion.V1),
                _closed.Token, new NpgsqlLogSequenceNumber(start.Lsn)).GetAsyncEnumerator(CancellationToken.None);
        }

        var (changes, size, hasWaited) = (new List<LoggedChange>(), 0L, false);
        while ((_transaction is null ? 1 : 2) is var room && changes.Count < room * MostRows && size < room * MostText)
        {
            // Keepalive messages move this address past other tables' changes. The next transaction cannot commit before it.
            Reached = _transaction?.Lsn ?? (ulong)_connection.LastReceivedLsn;
            _next ??= _messages.MoveNextAsync().AsTask();
            if (_transaction is null && !_next.IsCompleted)
            {
                if (hasWaited)
                {
                    break;
                }

                await Task.Delay(Pause, time, cancellationToken);
                hasWaited = true;
                continue;
            }

            var message = await _next ? _messages.Current : throw new ClusterException("PostgreSQL has ended the replication session.");
            _next = null;
            if (await DecodeAsync(message) is { } change && (change.Lsn, change.Steps).CompareTo((start.Lsn, start.Steps)) > 0)
            {
                changes.Add(change);
                size += change.Size;
            }
        }

        return changes;
    }

    public async ValueTask DisposeAsync()
    {
        // A session that is cancelled or broken throws as it ends. The reader has reported the cause, or has no use for it.
        await _closed.CancelAsync();
        await (_next ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await (_messages?.DisposeAsync().AsTask() ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _connection.DisposeAsync().AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _closed.Dispose();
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
