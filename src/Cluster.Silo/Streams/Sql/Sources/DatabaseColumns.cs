using Cluster.Data.Pipelines;
using Cluster.Silo.Sql.Planning;
using Cluster.Silo.Streams.Inputs.Changes;
using Cluster.Silo.Streams.Inputs.Postgres;
using Cluster.Silo.Streams.Sql.Rows;
using Cluster.Streams;
using Microsoft.Extensions.Configuration;

namespace Cluster.Silo.Streams.Sql.Sources;

/// <summary>Finds the columns of a PostgreSQL table when its stream is created, and checks that its changes can be read.</summary>
internal sealed class DatabaseColumns(SourceColumns columns, IConfiguration configuration, TimeProvider time)
{
    /// <exception cref="ClusterException">The server, the user or the table does not allow it.</exception>
    public async Task<FollowedSource> FindAsync(int number, SqlSource source, List<string> warnings, CancellationToken stop)
    {
        var server = new ChangeSlot(PostgresTable.ConnectionString(configuration, source.Server!), "", time);
        await using var connection = server.NewConnection();
        await connection.OpenAsync(stop);
        await server.CheckServerAsync(connection, stop);
        var found = await ReplicatedTable.FindAsync(connection, source.Name, null, needsOldRows: false, stop);
        if (found.Unlogged is { } unlogged)
            throw new ClusterException(unlogged);

        var types = (await columns.NormalizeAsync(source.Columns, stop))
            .Select(type => type with { Name = found.Table.Column(type.Name).Name });
        var table = new DatabaseTable(found.Table.Quoted, [.. types], null);
        var layout = new TextTable(table, 0).LayoutOf(found, null);
        warnings.AddRange(found.Table.Columns.Except(found.Columns.Select(read => read.Column)).Select(
            column => $"The stream leaves out the generated column {column.Name} of {table.Name}, which PostgreSQL does not log."));
        SqlField[] fields = [.. layout.Columns.OrderBy(column => column.Number).Select(column => new SqlField(column.Name, column.Type))];
        StreamPlanner.CheckUnique(fields.Select(column => column.Name), "source", "Rename one in PostgreSQL.");
        return new(number, source with { Name = table.Name, Columns = fields }, table with { Layout = layout })
        {
            ConvertedColumns =
            [
                .. fields.Except(table.Types).Where(column => column.Type == "VARCHAR").Select(column => column.Name)
                    .Where(name => found.Table.Column(name).Type is not ("text" or "character varying" or "bpchar" or "bytea" or "json")),
            ],
        };
    }
}
