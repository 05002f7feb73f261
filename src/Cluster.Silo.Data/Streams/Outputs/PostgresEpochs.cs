using Cluster.Silo.Data.Results;
using Cluster.Silo.Files;
using Cluster.Silo.Streams.Inputs.Postgres;
using Cluster.Streams;
using Npgsql;

namespace Cluster.Silo.Streams.Outputs;

/// <summary>
/// Keeps the last epoch of an output in the database that it writes to.
/// <para>
/// Release 0.2.0 stored it in the row <c>stream.0</c>. The first stream to claim that row, in <c>stream.0/owner</c>, keeps using it. Other
/// streams of the name, in other clusters or started after that one was forgotten, use <c>stream.0/life</c>.
/// </para>
/// </summary>
internal sealed class PostgresEpochs(StreamOutput output)
{
    private const string Table = "cluster_stream_epochs";
    private const string Create = $"CREATE TABLE IF NOT EXISTS {Table} (output text PRIMARY KEY, epoch bigint NOT NULL)";
    private const string Check = $"""
        SELECT bool_and(has_table_privilege(to_regclass('{Table}'), privilege)), quote_ident(current_user)
        FROM unnest(ARRAY['SELECT', 'INSERT', 'UPDATE']) AS privilege
        """;

    private readonly string _shared = output.ToString();
    private readonly string _own = $"{output}/{output.Life:N}";
    private readonly string _owner = $"{output}/owner";
    private readonly long _claim = BitConverter.ToInt64(output.Life.ToByteArray());
    private long? _floor;

    /// <summary>Creates the table unless it exists.</summary>
    /// <exception cref="ResultException">The user may not create it or use it.</exception>
    public static async Task PrepareAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        var found = (await connection.QueryAsync(Check, [], cancellationToken))[0];
        var grant = $"GRANT SELECT, INSERT, UPDATE ON {Table} TO {found[1]}";
        if (found[0] is false)
            throw new ResultException($"The user may not use the table in which streams record their epochs. Let its owner run: {grant}");

        try
        {
            if (found[0] is null)
                await connection.ExecuteAsync(Create, [], cancellationToken);
        }
        catch (PostgresException race) when (race.SqlState is PostgresErrorCodes.DuplicateTable or PostgresErrorCodes.DuplicateObject
            or PostgresErrorCodes.UniqueViolation)
        {
            // Another silo created the table first.
        }
        catch (PostgresException e) when (e.SqlState is PostgresErrorCodes.InsufficientPrivilege or PostgresErrorCodes.InvalidSchemaName)
        {
            throw new ResultException(
                $"The user may not create the table that records stream epochs. Let the schema's owner run: {Create}; {grant}", e);
        }
    }

    /// <summary>The last epoch. A stream without one begins above the shared row.</summary>
    public async Task<long> LastAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        var (row, epochs) = await FindAsync(connection, cancellationToken);
        return epochs.TryGetValue(row, out var last) ? last : _floor ??= epochs.GetValueOrDefault(_shared);
    }

    /// <summary>Whether an output of this name has recorded an epoch. It does not change the database.</summary>
    public async Task<bool> HasAnyAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        const string Find = $"SELECT true FROM {Table} WHERE split_part(output, '/', 1) = $1 AND output <> $2 LIMIT 1";
        return await connection.FindAsync(Check, [], cancellationToken) is true
            && await connection.FindAsync(Find, [_shared, _owner], cancellationToken) is true;
    }

    /// <summary>Records an epoch in the connection's transaction. Returns false if it was already published.</summary>
    public async Task<bool> TryAdvanceAsync(NpgsqlConnection connection, long epoch, CancellationToken cancellationToken)
    {
        var (row, epochs) = await FindAsync(connection, cancellationToken);
        var isInSharedRow = output.Format == 0 && !epochs.ContainsKey(row) && epochs.GetValueOrDefault(_shared) == epoch;

        // The row's lock makes a publisher wait for one that has been replaced and does not know it yet.
        const string advance = $"INSERT INTO {Table} AS e VALUES ($1, $2) ON CONFLICT (output) DO UPDATE SET epoch = $2 WHERE e.epoch < $2";
        return await connection.ExecuteAsync(advance, [row, epoch], cancellationToken) > 0 && !isInSharedRow;
    }

    /// <summary>Finds the output's row. The result is not cached, because a user may delete rows.</summary>
    private async Task<(string Row, Dictionary<string, long> Epochs)> FindAsync(
        NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        while (true)
        {
            var rows = await connection.QueryAsync(
                $"SELECT output, epoch FROM {Table} WHERE output IN ($1, $2, $3)", [_shared, _own, _owner], cancellationToken);
            var epochs = rows.ToDictionary(row => (string)row[0]!, row => (long)row[1]!);

            if (epochs.ContainsKey(_own))
                return (_own, epochs);
            if (epochs.TryGetValue(_owner, out var claim))
                return (claim == _claim ? _shared : _own, epochs);

            // Only 0.2.0 stored a shared row without a claim, so it belongs to no stream that was created since.
            if (output.Format > 0 && epochs.ContainsKey(_shared))
                return (_own, epochs);

            await connection.ExecuteAsync(
                $"INSERT INTO {Table} VALUES ($1, $2) ON CONFLICT DO NOTHING", [_owner, _claim], cancellationToken);
        }
    }
}
