using System.Globalization;
using Cluster.Benchmarks.Measuring;
using Cluster.Sql;
using DuckDB.NET.Data;

namespace Cluster.Benchmarks.Sql;

/// <summary>Runs a query through the public API, timed from the call to the last row.</summary>
internal sealed class ClusterSqlContender(ClusterClient cluster, string query, string name) : IContender
{
    public string Name => name;

    public bool IsOnSilos => true;

    /// <summary>How the silos ran the last query.</summary>
    public string? Plan { get; private set; }

    public async Task<string> RunAsync(CancellationToken cancellationToken)
    {
        var table = await cluster.Sql.QueryAsync(SqlQuery.FromText(query), cancellationToken);
        Plan = table.Plan?.Reason;
        return string.Join(
            '\n', table.Rows.Select(row => string.Join(' ', row.Select(value => Convert.ToString(value, CultureInfo.InvariantCulture)))));
    }
}

/// <summary>DuckDB in this process, with all cores. As a query worker does, it keeps its database open and caches no files.</summary>
internal sealed class DuckDbSqlContender(string query) : IContender, IDisposable
{
    private readonly DuckDBConnection _connection = new("DataSource=:memory:;enable_external_file_cache=false");

    public string Name => "DuckDB";

    public async Task<string> RunAsync(CancellationToken cancellationToken)
    {
        if (_connection.State != System.Data.ConnectionState.Open)
            await _connection.OpenAsync(cancellationToken);

        await using var command = _connection.CreateCommand();
        command.CommandText = query;
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        var rows = new List<string>();
        while (await reader.ReadAsync(cancellationToken))
        {
            rows.Add(string.Join(' ', Enumerable.Range(0, reader.FieldCount)
                .Select(i => Convert.ToString(reader.GetValue(i), CultureInfo.InvariantCulture))));
        }

        return string.Join('\n', rows);
    }

    public void Dispose() => _connection.Dispose();
}
