using Cluster.Silo.Streams.Inputs.Postgres;
using Npgsql;

namespace Cluster.Silo.Streams.Inputs.Changes;

/// <summary>
/// The large inputs of generated columns that one batch took from their tables, because the log lacks them. A table is ahead of its log,
/// so a value may come from a later change. Results must then wait until the stream has read that change, which corrects the value.
/// </summary>
internal sealed class BorrowedInputs
{
    /// <summary>Without synchronous commits, a table shows changes that its log does not send yet. This commit flushes them.</summary>
    private const string Flush = """
        SELECT set_config('synchronous_commit', 'local', true), pg_logical_emit_message(true, 'cluster', '')::text
        WHERE pg_current_wal_insert_lsn() > pg_current_wal_flush_lsn()
        """;

    private readonly Dictionary<uint, Rows> _relations = [];

    /// <summary>Notes some rows, each of which begins with its key.</summary>
    public void Add(uint relation, string[] keyColumns, IEnumerable<string> inputs, IEnumerable<string?[]> rows)
    {
        var known = _relations.GetValueOrDefault(relation) ?? (_relations[relation] = new(keyColumns));
        known.Inputs.UnionWith(inputs);
        known.Keys.UnionWith(rows.Select(row => string.Join('\0', row[..keyColumns.Length])));
    }

    /// <summary>Looks ahead in the log. Returns the position with the address that its results must wait for, if there is one.</summary>
    /// <param name="at">The position after the batch.</param>
    /// <param name="unread">Changes after that position that the log has already returned.</param>
    /// <param name="log">The log.</param>
    /// <param name="slot">Its slot.</param>
    /// <param name="connection">A connection to the source.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<LogPosition> HoldAsync(
        LogPosition at, IEnumerable<LoggedChange> unread, ChangeLog log, ChangeSlot slot, NpgsqlConnection connection,
        CancellationToken cancellationToken)
    {
        if (_relations.Count == 0)
            return at;

        await connection.ExecuteAsync(Flush, [], cancellationToken);
        var end = (await slot.FindAsync(connection, [], cancellationToken)).End;
        var later = await log.PeekAsync(end, cancellationToken);
        return later is null || unread.Concat(later).Any(Replaces) ? at with { HeldUntil = end } : at;
    }

    private bool Replaces(LoggedChange change) =>
        change.Relations!.Any(id => _relations.GetValueOrDefault(id)?.AreReplacedBy(change) == true);

    private sealed record Rows(string[] KeyColumns)
    {
        public HashSet<string> Inputs { get; } = [];

        public HashSet<string> Keys { get; } = [];

        public bool AreReplacedBy(LoggedChange change)
        {
            if (change.IsTruncation || KeyColumns.Concat(Inputs).Except(change.Shape.Names).Any())
                return true;

            if (change.Before is not { } before || !Keys.Contains(KeyOf(before)))
                return false;

            return change.After is not { } after || KeyOf(after) != KeyOf(before)
                || Inputs.Any(input => ValueOf(after, input) != ChangeLog.Unchanged);

            string KeyOf(string?[] row) => string.Join('\0', KeyColumns.Select(column => ValueOf(row, column)));

            string? ValueOf(string?[] row, string column) => row[Array.IndexOf(change.Shape.Names, column)];
        }
    }
}
