using System.Globalization;
using System.Net.Sockets;
using Cluster.Silo.Streams.Inputs.Postgres;
using Cluster.Streams.Protocol;
using Npgsql;
using Npgsql.Replication;
using NpgsqlTypes;

namespace Cluster.Silo.Streams.Inputs.Changes;

/// <summary>The replication slot and the publication of one source. Both have the same name.</summary>
internal sealed class ChangeSlot(string connectionString, string name, TimeProvider time)
{
    public const string Restored = "The server's log differs from what the stream has read, as after a restore of the database.";

    /// <summary>Values travel as text, which must be exact whatever the server's defaults. A snapshot may take hours.</summary>
    private const string Settings = "-c DateStyle=ISO -c IntervalStyle=postgres -c extra_float_digits=3 -c jit=off -c row_security=off "
        + "-c statement_timeout=0 -c idle_in_transaction_session_timeout=0 -c synchronous_commit=local -c bytea_output=hex "
        + "-c standard_conforming_strings=on";

    /// <summary>A server refuses a connection with a setting that it does not know. These came with versions 14 and 17.</summary>
    private const string DisableTimeouts = "SELECT string_agg('-c ' || name || '=' || set_config(name, '0', false), ' ') FROM pg_settings "
        + "WHERE name IN ('idle_session_timeout', 'transaction_timeout')";

    private const string FindState = $"""
        SELECT pg_current_wal_flush_lsn(),
          (SELECT confirmed_flush_lsn FROM pg_replication_slots
           WHERE slot_name = $1 AND database = current_database() AND wal_status <> 'lost'),
          (SELECT string_agg(concat_ws('.', p.oid, {ChangePublication.Version}, r.oid), ' ' ORDER BY r.oid)
           FROM pg_publication p JOIN pg_publication_rel r ON prpubid = p.oid
           WHERE pubname = $1 AND prrelid = ANY($2::regclass[]) AND pubinsert AND pubupdate AND pubdelete AND pubtruncate AND NOT pubviaroot
             AND to_jsonb(r) ->> 'prqual' IS NULL AND to_jsonb(r) ->> 'prattrs' IS NULL HAVING count(*) = cardinality($2))
        """;

    private const string Evict =
        "SELECT pg_terminate_backend(active_pid) FROM pg_replication_slots WHERE slot_name = $1 AND active_pid IS NOT NULL";

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    private string? _timeoutSettings;
    private (string? Host, int Port)? _primary;

    public string Name => name;

    public ChangePublication Publication => new(name);

    private string Temporary => $"{name}_s";

    /// <summary>At most 61 lowercase letters, digits and underscores, so it needs no quotes.</summary>
    public static string NameOf(StreamPlan plan, StreamPiece source) => "cluster_"
        + string.Concat(plan.Name.Take(24).Select(letter => char.IsAsciiLetterOrDigit(letter) ? char.ToLowerInvariant(letter) : '_'))
        + $"_{plan.Life.ToString("N")[16..]}_{source.Slot}";

    public NpgsqlConnection NewConnection() => new(Adjusted(preparedStatements: 16).ConnectionString);

    /// <summary>Npgsql replicates from only one host, so this uses the one that <see cref="CheckServerAsync"/> has checked.</summary>
    public LogicalReplicationConnection NewReplication()
    {
        var builder = Adjusted(preparedStatements: 0);
        if (builder.TargetSessionAttributes is not null && _primary is var (host, port))
            (builder.Host, builder.Port, builder.TargetSessionAttributes) = (host, port, null);

        return new(builder.ConnectionString) { WalReceiverStatusInterval = TimeSpan.FromMilliseconds(500) };
    }

    /// <summary>The log can have a commit before other sessions see it, and so before the catalog shows its migration.</summary>
    public async Task WaitUntilVisibleAsync(NpgsqlConnection connection, List<LoggedChange> changes, CancellationToken cancellationToken)
    {
        while (changes.Count > 0)
        {
            var snapshot = (string)(await connection.FindAsync("SELECT pg_current_snapshot()::text", [], cancellationToken))!;
            var ids = snapshot.Split([':', ','], StringSplitOptions.RemoveEmptyEntries).Skip(1)
                .Select(id => (uint)ulong.Parse(id, CultureInfo.InvariantCulture)).ToList();
            var (next, running) = (ids[0], ids.ToHashSet());
            if (!changes.Exists(change => (int)(change.Transaction - next) >= 0 || running.Contains(change.Transaction)))
                return;

            await Task.Delay(Pause, time, cancellationToken);
        }
    }

    /// <exception cref="ClusterException">The server or the user cannot replicate.</exception>
    public async Task CheckServerAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        if (connection.PostgreSqlVersion.Major < 13
            || await connection.FindAsync("SELECT pg_is_in_recovery()", [], cancellationToken) is true)
        {
            throw new ClusterException("Reading changes needs PostgreSQL 13 or later, and the primary server rather than a standby.");
        }

        _primary = (connection.Host, connection.Port);
        _timeoutSettings = await connection.FindAsync(DisableTimeouts, [], cancellationToken) as string;
        if (await connection.FindAsync("SHOW wal_level", [], cancellationToken) is not "logical")
        {
            throw new ClusterException("PostgreSQL does not log changed rows. Run ALTER SYSTEM SET wal_level = logical, and restart it. "
                + "On a managed server, turn on logical replication in its settings, such as rds.logical_replication.");
        }

        try
        {
            // Hosted servers grant this privilege through their own roles, so pg_roles does not show it.
            await using var replication = NewReplication();
            await replication.Open(cancellationToken);
        }
        catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.InsufficientPrivilege)
        {
            throw new ClusterException("The database user may not read changes. On Amazon RDS, grant it the role rds_replication. "
                + $"Elsewhere, run ALTER ROLE \"{connection.UserName}\" REPLICATION.");
        }
    }

    public async Task<SlotState> FindAsync(NpgsqlConnection connection, string[] tables, CancellationToken cancellationToken)
    {
        var askedAt = time.GetTimestamp();
        var row = (await connection.QueryAsync(FindState, [name, tables], cancellationToken))[0];
        return new(
            (ulong)(NpgsqlLogSequenceNumber)row[0]!, row[1] is NpgsqlLogSequenceNumber lsn ? (ulong)lsn : null, row[2] as string, askedAt);
    }

    /// <summary>Returns why the slot cannot continue at an address, or null.</summary>
    public string? FindGap(SlotState state, ulong lsn) => state switch
    {
        { Confirmed: null } => $"The replication slot {name} was dropped, invalidated or lost in a failover.",
        _ when state.Confirmed > lsn => $"The replication slot {name} is ahead of the stream, as after a restore of the cluster.",
        _ => state.End < lsn ? Restored : null,
    };

    /// <summary>Creates the publication and the slot, unless valid ones exist. Waits for open write transactions.</summary>
    public async Task CreateAsync(NpgsqlConnection connection, string[] tables, CancellationToken cancellationToken)
    {
        var state = await FindAsync(connection, tables, cancellationToken);
        if (state.Publication is null)
            await Publication.CreateAsync(connection, tables, cancellationToken);

        if (state.Confirmed is null)
        {
            await DropSlotAsync(connection, cancellationToken);

            // From version 17 on, a standby can keep a copy of the slot, with which the stream continues after a failover.
            var failover = connection.PostgreSqlVersion.Major >= 17 ? ", failover => true" : "";
            await using var create = connection.Command($"SELECT pg_create_logical_replication_slot($1, 'pgoutput'{failover})", name);
            create.CommandTimeout = 0;
            await InFreeSlotAsync(create.ExecuteNonQueryAsync(cancellationToken));
        }
    }

    /// <summary>Begins a transaction that sees exactly the commits before the address that it returns.</summary>
    public async Task<ulong> BeginSnapshotAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        await EvictAsync(connection, Temporary, cancellationToken);
        await using var replication = NewReplication();
        await replication.Open(cancellationToken);
        replication.CommandTimeout = Timeout.InfiniteTimeSpan;
        var made = await InFreeSlotAsync(
            replication.CreatePgOutputReplicationSlot(Temporary, true, LogicalSlotSnapshotInitMode.Export, false, cancellationToken));
        await connection.ExecuteAsync("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY", [], cancellationToken);
        await connection.ExecuteAsync($"SET TRANSACTION SNAPSHOT '{made.SnapshotName}'", [], cancellationToken);
        return (ulong)made.ConsistentPoint;
    }

    /// <summary>
    /// Keeps the table writable while the stream does not read. Returns false if the server is shutting down. The next read reports any
    /// other failure.
    /// </summary>
    public async Task<bool> CheckWhileBlockedAsync(CancellationToken cancellationToken)
    {
        try
        {
            await using var connection = NewConnection();
            await connection.OpenAsync(cancellationToken);
            await Publication.KeepTableWritableAsync(connection, cancellationToken);
            return true;
        }
        catch (Exception e) when (e is NpgsqlException or SocketException or TimeoutException)
        {
            return e is not PostgresException { SqlState: PostgresErrorCodes.CannotConnectNow };
        }
    }

    /// <summary>Ends the session that holds the slot. The server would keep that of a dead silo for a minute or more.</summary>
    public Task EvictAsync(NpgsqlConnection connection, CancellationToken cancellationToken) =>
        EvictAsync(connection, name, cancellationToken);

    public async Task DropAsync(CancellationToken cancellationToken)
    {
        await using var connection = NewConnection();
        await connection.OpenAsync(cancellationToken);
        await DropSlotAsync(connection, cancellationToken);
        await Publication.DropAsync(connection, cancellationToken);
    }

    private static async Task<T> InFreeSlotAsync<T>(Task<T> creation)
    {
        try
        {
            return await creation;
        }
        catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.ConfigurationLimitExceeded)
        {
            throw new ClusterException("PostgreSQL has no free replication slot. A source needs one, and a second to begin a snapshot. "
                + "Drop unused slots, or raise max_replication_slots.");
        }
    }

    private async Task DropSlotAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        await EvictAsync(connection, cancellationToken);
        await connection.ExecuteAsync(
            "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name = $1", [name], cancellationToken);
    }

    private async Task EvictAsync(NpgsqlConnection connection, string slot, CancellationToken cancellationToken)
    {
        while (await connection.FindAsync(Evict, [slot], cancellationToken) is not null)
            await Task.Delay(Pause, time, cancellationToken);
    }

    private NpgsqlConnectionStringBuilder Adjusted(int preparedStatements)
    {
        var builder = new NpgsqlConnectionStringBuilder(connectionString)
        {
            Pooling = false,
            MaxAutoPrepare = preparedStatements,
            Timezone = "UTC",
        };
        builder.Options = $"{builder.Options} {Settings} {_timeoutSettings}";
        if (builder.Host?.Contains(',', StringComparison.Ordinal) == true)
            builder.TargetSessionAttributes = "primary";

        return builder;
    }
}

/// <summary>A slot and its server at one moment.</summary>
/// <param name="End">The end of the server's log.</param>
/// <param name="Confirmed">The earliest address that the slot can start at; null if it is missing, unfinished or invalidated.</param>
/// <param name="Publication">See <see cref="CatalogMark.Publication"/>.</param>
/// <param name="AskedAt">A timestamp from before that moment.</param>
internal sealed record SlotState(ulong End, ulong? Confirmed, string? Publication, long AskedAt);
