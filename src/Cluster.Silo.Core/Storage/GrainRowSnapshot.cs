using System.Data.Common;

namespace Cluster.Silo.Storage;

/// <summary>A consistent snapshot of one service's rows, which does not block writers.</summary>
internal sealed class GrainRowSnapshot(GrainDatabase database, DbConnection connection, string service) : IAsyncDisposable
{
    private DbTransaction? _transaction;

    /// <summary>Takes the snapshot. Both databases do so at a transaction's first read.</summary>
    public async Task TakeAsync(CancellationToken cancellationToken)
    {
        await EndAsync();
        _transaction = await database.BeginSnapshotAsync(connection, cancellationToken);
        await using var first = connection.CreateCommand();
        first.CommandText = "SELECT 1 FROM OrleansStorage LIMIT 1";
        await first.ExecuteScalarAsync(cancellationToken);
    }

    /// <summary>Reads all rows, unordered. Omitted payloads are returned as empty, or as null for a cleared state.</summary>
    public async IAsyncEnumerable<GrainRow> ReadAsync(bool withPayloads = true)
    {
        const string Key = "GrainTypeString, Owner, GrainTypeHash, GrainIdHash, GrainIdN0, GrainIdN1, COALESCE(GrainIdExtensionString, '')";
        const string From = "FROM OrleansStorage WHERE ServiceId = @Service";
        await using var command = connection.CreateCommand();
        command.CommandText = withPayloads
            ? $"SELECT {Key}, PayloadBinary {From}"
            : $"SELECT {Key}, CASE WHEN PayloadBinary IS NOT NULL THEN 1 END {From}";
        var parameter = command.CreateParameter();
        (parameter.ParameterName, parameter.Value) = ("Service", service);
        command.Parameters.Add(parameter);
        await using var row = await command.ExecuteReaderAsync();
        while (await row.ReadAsync())
        {
            var owner = await row.IsDBNullAsync(1) ? null : row.GetString(1);
            var payload = await row.IsDBNullAsync(7) ? null : withPayloads ? await row.GetFieldValueAsync<byte[]>(7) : [];
            yield return new GrainRow(
                row.GetString(0), owner, row.GetInt32(2), row.GetInt32(3), row.GetInt64(4), row.GetInt64(5), row.GetString(6), payload);
        }
    }

    public async ValueTask DisposeAsync()
    {
        try
        {
            await EndAsync();
        }
        finally
        {
            await connection.DisposeAsync();
        }
    }

    private ValueTask EndAsync() => Interlocked.Exchange(ref _transaction, null)?.DisposeAsync() ?? ValueTask.CompletedTask;
}
