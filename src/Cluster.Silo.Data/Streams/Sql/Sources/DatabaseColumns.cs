using Cluster.Data.Pipelines;
using Cluster.Silo.Sql.Planning;
using Cluster.Silo.Streams.Inputs.Changes;
using Cluster.Silo.Streams.Inputs.Postgres;
using Cluster.Silo.Streams.Sql.Rows;
using Cluster.Streams;
using Microsoft.Extensions.Configuration;
using Npgsql;

namespace Cluster.Silo.Streams.Sql.Sources;

/// <summary>Finds the columns of a PostgreSQL table when its stream is created, and checks that its changes can be read.</summary>
internal sealed class DatabaseColumns(SourceColumns columns, IConfiguration configuration, TimeProvider time)
{
    public static SqlField[] FieldsOf(DatabaseColumn[] columns) =>
        [.. columns.OrderBy(column => column.Number).Select(column => new SqlField(column.Name, column.Type))];

    /// <exception cref="ClusterException">The table is missing, or its changes cannot be read.</exception>
    public static async Task<ReplicatedTable> FindTableAsync(
        NpgsqlConnection connection, string name, RowIdentity identity, CancellationToken stop)
    {
        var table = await ReplicatedTable.FindAsync(connection, name, null, identity, stop);
        return table.Unlogged is null ? table : throw new ClusterException(table.Unlogged);
    }

    /// <exception cref="ClusterException">The server or the user cannot replicate.</exception>
    public async Task<NpgsqlConnection> OpenAsync(string database, CancellationToken stop)
    {
        var server = new ChangeSlot(PostgresTable.ConnectionString(configuration, database), "", time);
        var connection = server.NewConnection();
        try
        {
            await connection.OpenAsync(stop);
            await server.CheckServerAsync(connection, stop);
            return connection;
        }
        catch
        {
            await connection.DisposeAsync();
            throw;
        }
    }

    /// <exception cref="ClusterException">The server, the user or the table does not allow it.</exception>
    public async Task<FollowedSource> FindAsync(int number, SqlSource source, CancellationToken stop)
    {
        await using var connection = await OpenAsync(source.Server!, stop);
        return await DescribeAsync(number, source, await FindTableAsync(connection, source.Name, RowIdentity.Key, stop), stop);
    }

    /// <summary>Returns a table with the types that the user chose.</summary>
    public async Task<DatabaseTable> WithTypesAsync(PostgresTable table, SqlSource source, CancellationToken stop)
    {
        var types = await columns.NormalizeAsync(source.Columns, stop);
        return new(table.Quoted, [.. types.Select(type => type with { Name = table.Column(type.Name).Name })], null);
    }

    public async Task<FollowedSource> DescribeAsync(int number, SqlSource source, ReplicatedTable found, CancellationToken stop)
    {
        var table = await WithTypesAsync(found.Table, source, stop);
        var layout = TextTable.LayoutOf(found, table);
        var fields = FieldsOf(layout.Columns);
        StreamPlanner.CheckUnique(fields.Select(column => column.Name), "source", "Rename one in PostgreSQL.");
        return new(number, source with { Name = table.Name, Columns = fields }, table with { Layout = layout });
    }
}
