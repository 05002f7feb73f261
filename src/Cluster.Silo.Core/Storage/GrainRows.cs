using System.Data;
using System.Data.Common;
using System.Security.Cryptography;

namespace Cluster.Silo.Storage;

/// <summary>
/// Reads and writes grain state rows. Each row records its owner. It has the address that Orleans' own provider gives the grain, unless
/// another grain's row has taken it.
/// <para>
/// A row of format 1 has no owner, and no migration can tell which of the grains with its address wrote it. So each of them reads it. The
/// first to write takes over the row, and leaves a copy with an empty owner for the others at the inverse address.
/// </para>
/// </summary>
internal sealed partial class GrainRows(GrainDatabase database)
{
    private const int LargeBytes = 256 << 10;

    private const string Columns =
        "GrainIdHash, GrainTypeHash, GrainTypeString, ServiceId, GrainIdN0, GrainIdN1, GrainIdExtensionString, PayloadBinary, "
        + "ModifiedOn, Version, Owner";

    // All rows that concern a grain have its hashes: one index finds them.
    private const string Near = "GrainIdHash = @IdHash AND GrainTypeHash = @TypeHash AND GrainTypeString = @State AND ServiceId = @Service";
    private const string Own = $"{Near} AND Owner = @Owner";
    private const string AtAddress =
        "GrainIdN0 = @N0 AND GrainIdN1 = @N1 AND COALESCE(GrainIdExtensionString, '') = @Extension AND Owner IS NULL";
    private const string AtInverse =
        "GrainIdN0 = -1 - @N0 AND GrainIdN1 = -1 - @N1 AND COALESCE(GrainIdExtensionString, '') = @Extension AND Owner = ''";
    private const string Unowned = $"{Near} AND {AtAddress}";
    private const string Copy = $"{Near} AND {AtInverse}";
    private const string Visible = $"{Near} AND (Owner = @Owner OR ({AtAddress}) OR ({AtInverse}))";

    private const string FromVisible = $"""
        FROM OrleansStorage WHERE {Visible} ORDER BY CASE WHEN Owner = @Owner THEN 0 WHEN Owner IS NULL THEN 1 ELSE 2 END LIMIT 1
        """;

    private const string Read = $"SELECT PayloadBinary, Version {FromVisible}";
    private const string ReadSmall =
        $"SELECT CASE WHEN length(PayloadBinary) > @LargeBytes THEN @Payload ELSE PayloadBinary END, Version {FromVisible}";

    private const string Insert = $"""
        INSERT INTO OrleansStorage ({Columns})
        SELECT @IdHash, @TypeHash, @State, @Service, @NewN0, @NewN1, @NewExtension, @Payload, CURRENT_TIMESTAMP, @NewVersion, @Owner
        """;

    private const string InsertFirst = $"{Insert} WHERE NOT EXISTS (SELECT 1 FROM OrleansStorage WHERE {Visible}) ON CONFLICT DO NOTHING";

    private const string InsertOverCopy = $"""
        {Insert} WHERE EXISTS (SELECT 1 FROM OrleansStorage WHERE {Copy} AND Version = @Version)
        AND NOT EXISTS (SELECT 1 FROM OrleansStorage WHERE {Own}) ON CONFLICT DO NOTHING
        """;

    private const string Update =
        "UPDATE OrleansStorage SET PayloadBinary = @Payload, ModifiedOn = CURRENT_TIMESTAMP, Version = Version + 1, Owner = @Owner";
    private const string UpdateOwn = $"{Update} WHERE {Own} AND Version = @Version";
    private const string UpdateUnowned =
        $"{Update} WHERE {Unowned} AND Version = @Version AND NOT EXISTS (SELECT 1 FROM OrleansStorage WHERE {Own})";

    private const string KeepCopy = $"""
        INSERT INTO OrleansStorage ({Columns})
        SELECT GrainIdHash, GrainTypeHash, GrainTypeString, ServiceId, -1 - GrainIdN0, -1 - GrainIdN1, GrainIdExtensionString,
            PayloadBinary, ModifiedOn, Version, ''
        FROM OrleansStorage WHERE {Unowned} AND Version = @Version AND PayloadBinary IS NOT NULL
        ON CONFLICT DO NOTHING
        """;

    private const string Delete =
        $"DELETE FROM OrleansStorage WHERE {Own} AND Version = @Version AND NOT EXISTS (SELECT 1 FROM OrleansStorage WHERE {Copy})";

    private const string Adopt = "UPDATE OrleansStorage SET Owner = @Owner";
    private const string AdoptUnowned = $"{Adopt} WHERE {Unowned} AND NOT EXISTS (SELECT 1 FROM OrleansStorage WHERE {Own})";
    private const string AdoptCopy = $"{Adopt} WHERE {Copy} AND NOT EXISTS (SELECT 1 FROM OrleansStorage WHERE {Own})";

    /// <summary>Returns the state and its version, or null if there is no row. A cleared state may have only a version.</summary>
    /// <param name="key">The row.</param>
    /// <param name="insteadOfLarge">If set, it is returned in place of a large payload, which is then not read.</param>
    public async Task<StoredGrainState?> ReadAsync(GrainRowKey key, byte[]? insteadOfLarge = null)
    {
        await using var connection = await database.Source.OpenConnectionAsync();
        await using var command = Command(connection, insteadOfLarge is null ? Read : ReadSmall, key, insteadOfLarge);
        Add(command, nameof(LargeBytes), LargeBytes);
        await using var row = await command.ExecuteReaderAsync();
        return await row.ReadAsync()
            ? new StoredGrainState(await row.IsDBNullAsync(0) ? null : await row.GetFieldValueAsync<byte[]>(0), row.GetInt32(1))
            : null;
    }

    /// <summary>Writes a grain's first state. Returns its version, or null if another activation wrote first.</summary>
    public async Task<int?> InsertAsync(GrainRowKey key, byte[] payload)
    {
        await using var connection = await database.Source.OpenConnectionAsync();
        if (payload.Length <= LargeBytes)
            return await InsertAsync(connection, key, payload);

        // SQLite copies the rows of an INSERT that reads its own table to a temporary file. So the payload follows in an UPDATE.
        await using var transaction = await connection.BeginTransactionAsync();
        if (await InsertAsync(connection, key, []) is not { } version)
            return null;
        await using var update = Command(connection, UpdateOwn, key, payload, version);
        await update.ExecuteNonQueryAsync();
        await transaction.CommitAsync();
        return version + 1;
    }

    /// <summary>Random, so that a stale activation cannot mistake a re-created state for the one that it read.</summary>
    private static int FirstVersion() => RandomNumberGenerator.GetInt32(1, 1 << 30);

    private static async Task<int?> InsertAsync(DbConnection connection, GrainRowKey key, byte[] payload)
    {
        var version = FirstVersion();
        return await InsertAsync(connection, InsertFirst, key, key, payload, version)
            || await InsertAsync(connection, InsertFirst, key, key.AtAddressOfItsOwn(), payload, version) ? version : null;
    }

    /// <summary>Overwrites the given version. A null payload clears the state. Returns the new version, or null on a conflict.</summary>
    public async Task<int?> UpdateAsync(GrainRowKey key, byte[]? payload, int version)
    {
        await using var connection = await database.Source.OpenConnectionAsync();
        await using var update = Command(connection, UpdateOwn, key, payload, version);
        return await update.ExecuteNonQueryAsync() == 1 || await TakeOverAsync(connection, key, payload, version) ? version + 1 : null;
    }

    /// <summary>Deletes the given version. Returns false on a conflict, or if the grain would then read a shared format 1 state.</summary>
    public async Task<bool> DeleteAsync(GrainRowKey key, int version)
    {
        await using var connection = await database.Source.OpenConnectionAsync();
        await using var delete = Command(connection, Delete, key, version: version);
        return await delete.ExecuteNonQueryAsync() == 1;
    }

    /// <summary>Makes the grain the owner of the state of format 1 that it reads, if it reads one.</summary>
    public async Task AdoptAsync(GrainRowKey key)
    {
        await using var connection = await database.Source.OpenConnectionAsync();
        await using var unowned = Command(connection, AdoptUnowned, key);
        await using var copy = Command(connection, AdoptCopy, key);
        if (await unowned.ExecuteNonQueryAsync() == 0)
            await copy.ExecuteNonQueryAsync();
    }

    /// <summary>A grain's first write over a state of format 1.</summary>
    private static async Task<bool> TakeOverAsync(DbConnection connection, GrainRowKey key, byte[]? payload, int version)
    {
        await using (var transaction = await connection.BeginTransactionAsync())
        {
            await using var copy = Command(connection, KeepCopy, key, version: version);
            await using var update = Command(connection, UpdateUnowned, key, payload, version);
            copy.Transaction = update.Transaction = transaction;
            await copy.ExecuteNonQueryAsync();
            if (await update.ExecuteNonQueryAsync() == 1)
            {
                await transaction.CommitAsync();
                return true;
            }
        }

        return await InsertAsync(connection, InsertOverCopy, key, key.AtAddressOfItsOwn(), payload, version + 1, version);
    }

    private static async Task<bool> InsertAsync(
        DbConnection connection, string sql, GrainRowKey key, GrainRowKey at, byte[]? payload, int newVersion, int version = 0)
    {
        await using var insert = Command(connection, sql, key, payload, version);
        Add(insert, "NewN0", at.N0);
        Add(insert, "NewN1", at.N1);
        Add(insert, "NewExtension", at.Extension);
        Add(insert, "NewVersion", newVersion);
        return await insert.ExecuteNonQueryAsync() == 1;
    }

    private static DbCommand Command(DbConnection connection, string sql, GrainRowKey key, byte[]? payload = null, int version = 0)
    {
        var command = connection.CreateCommand();
#pragma warning disable CA2100 // Every statement is a constant of this class; values go in as parameters.
        command.CommandText = sql;
#pragma warning restore CA2100
        Add(command, "State", key.State);
        Add(command, "Owner", key.Owner);
        Add(command, "Service", key.Service);
        Add(command, "TypeHash", key.TypeHash);
        Add(command, "IdHash", key.IdHash);
        Add(command, "N0", key.N0);
        Add(command, "N1", key.N1);
        Add(command, "Extension", key.Extension);
        Add(command, "Version", version);
        Add(command, "Payload", payload ?? (object)DBNull.Value, DbType.Binary);
        return command;
    }

    private static void Add(DbCommand command, string name, object value, DbType? type = null)
    {
        var parameter = command.CreateParameter();
        parameter.ParameterName = name;
        parameter.Value = value;
        if (type is { } known)
            parameter.DbType = known;
        command.Parameters.Add(parameter);
    }
}
