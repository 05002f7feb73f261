using System.Net;
using System.Net.Sockets;
using Cluster.PgWire;
using Cluster.Sql;
using Npgsql;

namespace Cluster.Tests.PgWire;

/// <summary>Serves PostgreSQL's protocol for a test cluster, as the dashboard does. It has no files and no catalog.</summary>
internal sealed class ClusterEndpoint : IPgBackend, IAsyncDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly List<(NpgsqlConnection Client, Task Served)> _sessions = [];
    private readonly ClusterSql _sql;

    public ClusterEndpoint(ClusterSql sql)
    {
        _sql = sql;
        _listener.Start();
    }

    public bool NeedsPassword => false;

    /// <summary>Returns the rows in their order, with the values as the server writes them.</summary>
    public static async Task<string> ReadAsync(NpgsqlConnection connection, string query, params NpgsqlParameter[] parameters)
    {
        await using var command = new NpgsqlCommand(query, connection) { AllResultTypesAreUnknown = true };
        command.Parameters.AddRange(parameters);
        await using var reader = await command.ExecuteReaderAsync();
        var (columns, rows) = (Enumerable.Range(0, reader.FieldCount), new List<string>());
        while (await reader.ReadAsync())
            rows.Add(string.Join('|', columns.Select(i => reader.IsDBNull(i) ? "NULL" : reader.GetString(i))));

        return string.Join("; ", rows);
    }

    /// <summary>The connection closes with the endpoint.</summary>
    public async Task<NpgsqlConnection> ConnectAsync(string database)
    {
        var client = new NpgsqlConnection($"Host=127.0.0.1;Port={((IPEndPoint)_listener.LocalEndpoint).Port};Username=any;"
            + $"Database={database};Pooling=false;GSS Encryption Mode=Disable;Timeout=120;Command Timeout=120");
        _sessions.Add((client, ServeAsync()));
        await client.OpenAsync();
        return client;

        async Task ServeAsync()
        {
            using var accepted = await _listener.AcceptTcpClientAsync();
            accepted.NoDelay = true;
            await new PgServer(new PostgresOptions(), this, null, TimeProvider.System)
                .ServeAsync(accepted.GetStream(), IPAddress.Loopback, CancellationToken.None);
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var (client, served) in _sessions)
        {
            await client.DisposeAsync();
            await served;
        }

        _listener.Dispose();
    }

    public Task<string> AuthorizeAsync(string? password, IPAddress peer, CancellationToken cancellationToken) => Task.FromResult("ada");

    public bool Writes(string text) => SqlQuery.FromText(text).Writes;

    public TimeZoneInfo? FindZone(string name) => null;

    public Task<(Stream Arrow, IReadOnlyList<string> Warnings)> QueryAsync(BoundSql sql, CancellationToken cancellationToken) =>
        CallAsync<(Stream, IReadOnlyList<string>)>(_sql.OpenArrowAsync(SqlQuery.FromText(sql.Text, sql.Values), cancellationToken));

    public async Task<(string Command, long? Rows, IReadOnlyList<string> Warnings)> WriteAsync(
        BoundSql sql, CancellationToken cancellationToken)
    {
        var result = await CallAsync(_sql.ExecuteAsync(SqlQuery.FromText(sql.Text, sql.Values), cancellationToken));
        return (result.Command, result.Rows, result.Warnings);
    }

    public Task<T> WithFileAsync<T>(Stream content, Func<string, Task<T>> use, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    public string NewFile(string extension) => throw new NotSupportedException();

    public Task DeleteFileAsync(string path) => throw new NotSupportedException();

    public Task<List<(string Name, string Type)>> ColumnsOfTableAsync(
        string name, bool withSourceTypes, CancellationToken cancellationToken) =>
        _sql.ColumnsOfTableAsync(name, withSourceTypes, cancellationToken);

    public Task<IReadOnlyList<CatalogTable>> ListTablesAsync(bool withColumns, CancellationToken cancellationToken) =>
        Task.FromResult<IReadOnlyList<CatalogTable>>([]);

    private static async Task<T> CallAsync<T>(Task<T> call)
    {
        try
        {
            return await call;
        }
        catch (SqlFailedException e)
        {
            throw new PgException(SqlState.Of(e.Message), e.Message);
        }
    }
}
