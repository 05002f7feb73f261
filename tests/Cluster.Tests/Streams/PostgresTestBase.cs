using Microsoft.Extensions.Configuration;
using Npgsql;

namespace Cluster.Tests.Streams;

/// <summary>A PostgreSQL server for all tests of a class.</summary>
public sealed class PostgresForStreams : IAsyncLifetime
{
    internal PostgresServer? Server { get; private set; }

    /// <summary>Null when PostgreSQL is not installed.</summary>
    internal IConfiguration? Configuration { get; private set; }

    public async ValueTask InitializeAsync()
    {
        Server = await PostgresServer.TryStartAsync("max_prepared_transactions=2", "wal_level=logical", "max_replication_slots=128");
        Configuration = Server is null
            ? null
            : new ConfigurationBuilder()
                .AddInMemoryCollection([new("ConnectionStrings:shop", Server.ConnectionString.Replace("=grains", "=postgres"))]).Build();
    }

    public ValueTask DisposeAsync() => Server?.DisposeAsync() ?? default;
}

/// <summary>Tests that run statements in the database <c>shop</c>.</summary>
public abstract class PostgresTestBase : IClassFixture<PostgresForStreams>
{
    protected PostgresTestBase(PostgresForStreams server)
    {
        Assert.SkipWhen(server.Configuration is null, PostgresServer.WhyNot);
        (Configuration, Server) = (server.Configuration, server.Server!);
    }

    protected IConfiguration Configuration { get; }

    private protected PostgresServer Server { get; }

    protected string As(string user) => $"{Configuration.GetConnectionString("shop")};Username={user}";

    protected async Task<NpgsqlConnection> OpenAsync()
    {
        var connection = new NpgsqlConnection(Configuration.GetConnectionString("shop"));
        await connection.OpenAsync();
        return connection;
    }

    protected async Task RequireVersionAsync(int major)
    {
        await using var connection = await OpenAsync();
        Assert.SkipWhen(
            connection.PostgreSqlVersion.Major < major, $"This test needs PostgreSQL {major}. Set CLUSTER_POSTGRES to its bin folder.");
    }

    protected async Task ExecuteAsync(string sql)
    {
        await using var connection = await OpenAsync();
        await ExecuteAsync(connection, sql);
    }

    protected static async Task ExecuteAsync(NpgsqlConnection connection, string sql)
    {
        await using var command = new NpgsqlCommand(sql, connection) { CommandTimeout = 300 };
        await command.ExecuteNonQueryAsync();
    }

    protected async Task<List<string>> QueryAsync(string sql)
    {
        await using var connection = await OpenAsync();
        await using var command = new NpgsqlCommand(sql, connection);
        await using var reader = await command.ExecuteReaderAsync();
        var rows = new List<string>();
        while (await reader.ReadAsync())
            rows.Add(reader.GetString(0));

        return rows;
    }
}
