using System.Data;
using System.Data.Common;

namespace Cluster.Silo.Storage;

internal sealed partial class GrainRows
{
    private const string DeleteAll = "DELETE FROM OrleansStorage WHERE ServiceId = @Service";
    private const string DeleteVisible = $"DELETE FROM OrleansStorage WHERE {Visible}";

    private const string InsertRow = $"""
        INSERT INTO OrleansStorage ({Columns})
        VALUES (@IdHash, @TypeHash, @State, @Service, @N0, @N1, @Extension, @Payload, CURRENT_TIMESTAMP, @Version, @Owner)
        """;

    /// <summary>Replaces rows in one transaction. Each gets a new version, so writes from earlier activations fail.</summary>
    /// <param name="guard">A state that is deleted first. It also identifies the service.</param>
    /// <param name="version">The guard's expected version. On a mismatch, nothing changes and the result is false.</param>
    /// <param name="all">The rows that replace all of the service's rows, or null to keep them.</param>
    /// <param name="states">The states to write last, overwriting any existing ones.</param>
    public async Task<bool> ReplaceAsync(
        GrainRowKey guard, int version, IEnumerable<GrainRow>? all, IEnumerable<(GrainRowKey Key, byte[] Payload)> states)
    {
        await using var connection = await database.Source.OpenConnectionAsync();
        await using var transaction = await connection.BeginTransactionAsync();
        if (await ExecuteAsync(connection, Delete, guard, version) != 1)
            return false;
        if (all is not null)
        {
            await ExecuteAsync(connection, DeleteAll, guard);
            await InsertAllAsync(connection, guard, all);
        }

        foreach (var (key, payload) in states)
        {
            await ExecuteAsync(connection, DeleteVisible, key);
            _ = await InsertAsync(connection, key, payload) ?? throw new InvalidOperationException($"The row of {key.Owner} is taken.");
        }

        await transaction.CommitAsync();
        return true;
    }

    private static async Task<int> ExecuteAsync(DbConnection connection, string sql, GrainRowKey key, int version = 0)
    {
        await using var command = Command(connection, sql, key, version: version);
        command.CommandTimeout = 0;
        return await command.ExecuteNonQueryAsync();
    }

    private static async Task InsertAllAsync(DbConnection connection, GrainRowKey service, IEnumerable<GrainRow> rows)
    {
        await using var insert = Command(connection, InsertRow, service);
        var values = insert.Parameters;
        values["Owner"].DbType = DbType.String;
        await insert.PrepareAsync();
        foreach (var row in rows)
        {
            (values["State"].Value, values["Owner"].Value) = (row.State, row.Owner ?? (object)DBNull.Value);
            (values["TypeHash"].Value, values["IdHash"].Value) = (row.TypeHash, row.IdHash);
            (values["N0"].Value, values["N1"].Value, values["Extension"].Value) = (row.N0, row.N1, row.Extension);
            (values["Payload"].Value, values["Version"].Value) = (row.Payload ?? (object)DBNull.Value, FirstVersion());
            await insert.ExecuteNonQueryAsync();
        }
    }
}
