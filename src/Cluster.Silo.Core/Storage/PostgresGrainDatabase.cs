using System.Data;
using System.Data.Common;
using Cluster.Shared;
using Npgsql;

namespace Cluster.Silo.Storage;

/// <summary>Stores grain states in a PostgreSQL database, and creates the database if it does not exist.</summary>
internal sealed class PostgresGrainDatabase(string name, string connectionString) : GrainDatabase(name), IAsyncDisposable
{
    /// <summary>The advisory lock under which one silo at a time upgrades the tables: 'cluster' in ASCII.</summary>
    private const long UpgradeLock = 0x636C7573746572;

    private readonly NpgsqlDataSource _source = NpgsqlDataSource.Create(connectionString);

    public override string Kind => "PostgreSQL";

    public override DbDataSource Source => _source;

    protected override string Dialect => "postgres";

    public override async Task UpgradeAsync(CancellationToken cancellationToken)
    {
        try
        {
            await UpgradeOnceAsync(cancellationToken);
        }
        catch (PostgresException missing) when (missing.SqlState == PostgresErrorCodes.InvalidCatalogName)
        {
            await CreateDatabaseAsync(cancellationToken);
            await UpgradeOnceAsync(cancellationToken);
        }
    }

    public override bool IsTransient(DbException failure) => failure.IsTransient;

    public override ValueTask<DbTransaction> BeginSnapshotAsync(DbConnection connection, CancellationToken cancellationToken) =>
        connection.BeginTransactionAsync(IsolationLevel.RepeatableRead, cancellationToken);

    /// <summary>
    /// Npgsql's exceptions cannot be sent to a caller, and do not say what was lost. A <see cref="ClusterException"/> would not do, because
    /// streams and jobs take it for a lasting fault.
    /// </summary>
    public override async Task<T> RunAsync<T>(Func<Task<T>> operation)
    {
        try
        {
            return await base.RunAsync(operation);
        }
        catch (NpgsqlException lost) when (lost is { IsTransient: true } and not PostgresException)
        {
            throw new DataException($"Grain storage '{Name}' ({Kind}) does not answer: {lost.Message}");
        }
    }

    public ValueTask DisposeAsync() => _source.DisposeAsync();

    private async Task UpgradeOnceAsync(CancellationToken cancellationToken)
    {
        await using var connection = await _source.OpenConnectionAsync(cancellationToken);
        await using var transaction = await connection.BeginTransactionAsync(cancellationToken);
        await ExecuteAsync(connection, transaction, $"SELECT pg_advisory_xact_lock({UpgradeLock})", cancellationToken);
        await UpgradeAsync(connection, transaction, cancellationToken);
        await transaction.CommitAsync(cancellationToken);
    }

    private async Task CreateDatabaseAsync(CancellationToken cancellationToken)
    {
        var builder = new NpgsqlConnectionStringBuilder(connectionString);
        var database = builder.Database
            ?? throw new ClusterException($"The connection string of grain storage '{Name}' names no database.");
        builder.Database = "postgres";
        await using var connection = new NpgsqlConnection(builder.ConnectionString);
        await connection.OpenAsync(cancellationToken);
        try
        {
            await ExecuteAsync(connection, null, $"CREATE DATABASE {DoubleQuotes.Around(database)}", cancellationToken);
        }
        catch (PostgresException race) when (race.SqlState is PostgresErrorCodes.DuplicateDatabase or PostgresErrorCodes.UniqueViolation)
        {
            // Another silo created the database first.
        }
    }
}
