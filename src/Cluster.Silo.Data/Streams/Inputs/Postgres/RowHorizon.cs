using Npgsql;

namespace Cluster.Silo.Streams.Inputs.Postgres;

/// <summary>
/// Finds the key up to which all rows of a table have been committed. An insert locks the table first and then takes its key. So no row
/// can appear below the greatest visible key once the transactions have ended that held the lock at that moment.
/// </summary>
internal sealed class RowHorizon(string table, TimeProvider time)
{
    /// <summary>Prepared transactions are among them, without a pid.</summary>
    private const string FindWriters = """
        SELECT DISTINCT virtualtransaction, coalesce('pid ' || pid, 'see pg_prepared_xacts') FROM pg_locks
        WHERE locktype = 'relation' AND mode = 'RowExclusiveLock' AND relation::bigint = ANY ($1)
          AND database = (SELECT oid FROM pg_database WHERE datname = current_database())
        """;

    /// <summary>A busy table always has a writer. Only one that stays open this long counts as hiding rows.</summary>
    private static readonly TimeSpan LongWrite = TimeSpan.FromSeconds(1);

    private Dictionary<string, Writer> _writers = [];
    private (long Key, string[] Writers)? _next;

    /// <summary>All rows up to this key are visible.</summary>
    public long Key { get; private set; } = long.MinValue;

    /// <summary>
    /// Advances <see cref="Key"/> if possible. Otherwise returns the reason to wait, or null if there is nothing to read.
    /// </summary>
    /// <param name="connection">The connection.</param>
    /// <param name="relations">See <see cref="TableState.Relations"/>.</param>
    /// <param name="greatest">The greatest unread key that was visible before this call, or null.</param>
    /// <param name="cancellationToken">Stops waiting.</param>
    public async Task<string?> AdvanceAsync(
        NpgsqlConnection connection, long[] relations, long? greatest, CancellationToken cancellationToken)
    {
        _writers = (await connection.QueryAsync(FindWriters, [relations], cancellationToken))
            .DistinctBy(row => row[0])
            .ToDictionary(
                row => (string)row[0]!,
                row => new Writer((string)row[1]!, _writers.GetValueOrDefault((string)row[0]!)?.Since ?? time.GetTimestamp()));
        _next ??= greatest is { } key ? (key, [.. _writers.Keys]) : null;
        var open = _writers
            .Where(writer => _next?.Writers.Contains(writer.Key) ?? time.GetElapsedTime(writer.Value.Since) >= LongWrite).ToList();
        if (open.Count > 0)
        {
            var names = string.Join(", ", open.Select(writer => writer.Value.Name).Distinct().Order(StringComparer.Ordinal));
            return $"New rows of {table} wait for a transaction that writes to it ({names}). Commit it or end it.";
        }

        (Key, _next) = (_next?.Key ?? Key, null);
        return null;
    }

    /// <summary>Resets the horizon, because the table's keys may have restarted.</summary>
    public void Reset() => (Key, _next) = (long.MinValue, null);

    private sealed record Writer(string Name, long Since);
}
