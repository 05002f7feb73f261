using Cluster.Data.Pipelines;
using Cluster.Silo.Streams.Inputs.Postgres;
using Cluster.Streams;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Npgsql;

namespace Cluster.Silo.Streams.Inputs;

/// <summary>The rows of a table in the order of their keys.</summary>
internal sealed class PostgresRowSource<T>(
    PostgresRows<T> rows, IConfiguration configuration, ILogger<PostgresRowSource<T>> logger, TimeProvider? time = null) : IStreamSource<T>
{
    private readonly RecordBinder _binder = RecordBinder.Of(typeof(T));
    private readonly string _connection = PostgresTable.ConnectionString(configuration, rows.Database);
    private bool _isFound;

    public async ValueTask<IReadOnlyList<string>> FindPartsAsync(CancellationToken cancellationToken)
    {
        if (!_isFound)
        {
            await FindTableAsync(cancellationToken);
            _isFound = true;
        }

        return ["rows"];
    }

    public async ValueTask<IStreamReader<T>> OpenAsync(string part, string? position, CancellationToken cancellationToken)
    {
        var (table, key, rowType) = await FindTableAsync(cancellationToken);
        var first = position is null ? RowPosition.Start : RowPosition.Parse(position);
        return new PostgresRowReader<T>(
            ConnectAsync, table, key, new(_binder, table, rowType), first, logger, time ?? TimeProvider.System);
    }

    private async Task<NpgsqlConnection> ConnectAsync(CancellationToken cancellationToken)
    {
        var connection = new NpgsqlConnection(_connection);
        await connection.OpenAsync(cancellationToken);
        return connection;
    }

    private async Task<(PostgresTable Table, PostgresColumn Key, PostgresType RowType)> FindTableAsync(CancellationToken cancellationToken)
    {
        await using var connection = await ConnectAsync(cancellationToken);
        var table = await PostgresTable.FindAsync(connection, rows.Table, cancellationToken)
            ?? throw new ClusterException(
                $"The database {connection.Database} has no table {rows.Table}. Create it, or name it with its schema.");
        var key = table.Column(rows.Key);
        if (key.Type is not ("smallint" or "integer" or "bigint"))
        {
            throw new ClusterException($"The key {key.Name} of {table.Quoted} has the type {key.Type}. "
                + "New rows are found by an integer that a sequence gives: GENERATED ALWAYS AS IDENTITY.");
        }

        await TableState.FindAsync(connection, table, key, cancellationToken);
        return (table, key, await PostgresType.FindAsync(connection, table, cancellationToken));
    }
}
