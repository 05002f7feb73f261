using Cluster.Silo.Streams.Inputs.Postgres;
using Cluster.Streams.Protocol;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Streams.Inputs.Changes;

/// <summary>
/// Measures the log that PostgreSQL keeps for the slots of one stream. Uses only the plan and a connection of its own, because the log
/// grows while the stream does not read.
/// </summary>
internal sealed class RetainedLog(IConfiguration configuration, TimeProvider time, ILogger<RetainedLog> logger)
{
    private const string FindBytes =
        "SELECT greatest(pg_current_wal_lsn() - restart_lsn, 0)::bigint FROM pg_replication_slots WHERE slot_name = $1";

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private (Guid Life, Sampler<long?> Bytes)? _current;

    /// <summary>Returns the last measurement, and starts the next.</summary>
    public long? Of(StreamPlan plan)
    {
        if (!plan.Of(PieceKind.Source).Any(SourceCleanup.HasSlot))
            return null;

        if (_current?.Life != plan.Life)
            _current = (plan.Life, new($"the slots of {plan.Name}", Interval, (_, stop) => MeasureAsync(plan, stop), time, logger));

        return _current!.Value.Bytes.Take();
    }

    private async Task<long?> MeasureAsync(StreamPlan plan, CancellationToken cancellationToken) => (await Task.WhenAll(
        from source in plan.Of(PieceKind.Source).Where(SourceCleanup.HasSlot)
        from database in SourceCleanup.DatabasesOf(plan)
        select MeasureAsync(database, ChangeSlot.NameOf(plan, source), cancellationToken))).Max();

    private async Task<long?> MeasureAsync(string database, string slot, CancellationToken cancellationToken)
    {
        await using var connection = new ChangeSlot(PostgresTable.ConnectionString(configuration, database), slot, time).NewConnection();
        await connection.OpenAsync(cancellationToken);
        return (long?)await connection.FindAsync(FindBytes, [slot], cancellationToken);
    }
}
