using Cluster.LocalHosting.Processes;
using Cluster.LocalHosting.Supervision;
using Npgsql;

namespace Cluster.LocalHosting.Servers;

/// <summary>A PostgreSQL server, given by a connection string; healthy when it answers a query.</summary>
internal class PostgresDriver(string connectionString, string source)
    : StorageDriver("postgres", source, connectionString, "PostgresDatabase")
{
    private readonly NpgsqlDataSource _database = NpgsqlDataSource.Create(
        new NpgsqlConnectionStringBuilder(connectionString)
        {
            Timeout = 3,
            CommandTimeout = 5,
            MaxPoolSize = 1,
            ApplicationName = "apphost",
        });

    public override IReadOnlyList<string> Endpoints
    {
        get
        {
            var server = new NpgsqlConnectionStringBuilder(ConnectionString);
            return [$"{server.Host}:{server.Port}"];
        }
    }

    public override async Task<HealthReport> CheckAsync(CancellationToken cancellationToken)
    {
        try
        {
            await using var command = _database.CreateCommand("select 1");
            await command.ExecuteScalarAsync(cancellationToken);
            return HealthReport.Healthy;
        }
        catch (NpgsqlException e)
        {
            return HealthReport.Unhealthy($"does not answer a query: {e.InnerException?.Message ?? e.Message}");
        }
    }

    public override async ValueTask DisposeAsync()
    {
        await _database.DisposeAsync();
        await base.DisposeAsync();
        GC.SuppressFinalize(this);
    }
}

/// <summary>
/// A private instance of the installed PostgreSQL. It listens only on loopback TCP, has its own password, and uses the data folder.
/// </summary>
internal sealed class LocalPostgresDriver(PostgresInstallation installation, string folder, string password, int port)
    : PostgresDriver(
        $"Host=127.0.0.1;Port={port};Username={PostgresInstallation.Superuser};Password={password};Database=postgres",
        $"{installation} on this machine")
{
    /// <summary>The settings for distributed transactions, whose branches are prepared and may each use a connection.</summary>
    public static IReadOnlyList<string> Settings { get; } = ["-c", "max_connections=300", "-c", "max_prepared_transactions=300"];

    // PostgreSQL's "fast" shutdown: it ends its clients' sessions and writes a checkpoint.
    public override int StopSignal => Signals.Interrupt;

    public override TimeSpan StopTimeout => TimeSpan.FromSeconds(20);

    public override Task<ProcessSpec?> PrepareAsync(CancellationToken cancellationToken) =>
        Task.FromResult<ProcessSpec?>(installation.Command(
            "postgres",
            [
                "-D", folder,
                "-c", "listen_addresses=127.0.0.1",
                "-c", $"port={port}",
                "-c", "unix_socket_directories=",

                // Passed as arguments, so that they also apply to a data directory that was created without them.
                .. Settings,
            ],
            folder));
}

/// <summary>A database on a PostgreSQL server. It is created if it does not exist.</summary>
internal sealed class DatabaseDriver(PostgresDriver server, string name, string serverName)
    : StorageDriver(
        "database",
        $"database {name} of {serverName}",
        new NpgsqlConnectionStringBuilder(server.ConnectionString) { Database = name }.ConnectionString,
        server.ProviderType)
{
    private bool _isThere;

    public override async Task<HealthReport> CheckAsync(CancellationToken cancellationToken)
    {
        try
        {
            if (!_isThere)
            {
                await CreateUnlessThereAsync(cancellationToken);
                _isThere = true;
            }

            return await server.CheckAsync(cancellationToken);
        }
        catch (NpgsqlException e)
        {
            return HealthReport.Unhealthy($"cannot be created: {e.InnerException?.Message ?? e.Message}");
        }
    }

    private async Task CreateUnlessThereAsync(CancellationToken cancellationToken)
    {
        var options = new NpgsqlConnectionStringBuilder(server.ConnectionString) { Pooling = false, Timeout = 3, CommandTimeout = 30 };
        options.Database ??= "postgres";
        await using var connection = new NpgsqlConnection(options.ConnectionString);
        await connection.OpenAsync(cancellationToken);
        await using var exists = new NpgsqlCommand("select 1 from pg_database where datname = $1", connection)
        {
            Parameters = { new() { Value = name } },
        };
        if (await exists.ExecuteScalarAsync(cancellationToken) is null)
        {
            await using var create = new NpgsqlCommand(
                $"create database \"{name.Replace("\"", "\"\"", StringComparison.Ordinal)}\"", connection);
            await create.ExecuteNonQueryAsync(cancellationToken);
        }
    }
}
