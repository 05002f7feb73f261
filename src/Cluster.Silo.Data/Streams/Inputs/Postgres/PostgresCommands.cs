using Npgsql;

namespace Cluster.Silo.Streams.Inputs.Postgres;

/// <summary>Runs statements with the parameters <c>$1</c>, <c>$2</c> and so on.</summary>
internal static class PostgresCommands
{
    public static NpgsqlCommand Command(this NpgsqlConnection connection, string sql, params object[] values)
    {
        var command = new NpgsqlCommand(sql, connection);
        command.Parameters.AddRange(Array.ConvertAll(values, value => new NpgsqlParameter { Value = value }));
        return command;
    }

    /// <summary>Returns the number of rows that the statement changed.</summary>
    public static async Task<int> ExecuteAsync(
        this NpgsqlConnection connection, string sql, object[] values, CancellationToken cancellationToken)
    {
        await using var command = connection.Command(sql, values);
        return await command.ExecuteNonQueryAsync(cancellationToken);
    }

    /// <summary>Returns the values of each row, with null for NULL.</summary>
    public static async Task<List<object?[]>> QueryAsync(
        this NpgsqlConnection connection, string sql, object[] values, CancellationToken cancellationToken)
    {
        await using var command = connection.Command(sql, values);
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        var rows = new List<object?[]>();
        while (await reader.ReadAsync(cancellationToken))
            rows.Add([.. Enumerable.Range(0, reader.FieldCount).Select(i => reader.IsDBNull(i) ? null : reader.GetValue(i))]);

        return rows;
    }

    /// <summary>Returns the first value of the first row, or null.</summary>
    public static async Task<object?> FindAsync(
        this NpgsqlConnection connection, string sql, object[] values, CancellationToken cancellationToken) =>
        (await connection.QueryAsync(sql, values, cancellationToken)).FirstOrDefault()?[0];
}
