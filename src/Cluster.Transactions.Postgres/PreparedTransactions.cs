using System.Data;
using System.Transactions;
using Npgsql;

namespace Cluster.Transactions.Postgres;

/// <summary>Idempotent operations on a database's prepared transactions.</summary>
internal static class PreparedTransactions
{
    /// <summary>Opens a connection outside any ambient transaction, whose work <c>PREPARE TRANSACTION</c> would take along.</summary>
    public static async Task OpenAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        using var outside = new TransactionScope(TransactionScopeOption.Suppress, TransactionScopeAsyncFlowOption.Enabled);
        await connection.OpenAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Verifies that the server allows prepared transactions.</summary>
    /// <exception cref="ClusterException">The server's max_prepared_transactions is 0.</exception>
    public static async Task CheckAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        using var command = new NpgsqlCommand("SELECT setting::int FROM pg_settings WHERE name = 'max_prepared_transactions'", connection);
        if (await command.ExecuteScalarAsync(cancellationToken).ConfigureAwait(false) is 0)
        {
            throw new ClusterException(
                $"The PostgreSQL server at {connection.Host}:{connection.Port} can't take part in transactions: "
                + $"its max_prepared_transactions is 0. Set it in postgresql.conf to at least"
                + " the number of transactions that may commit there concurrently (such as max_connections), and restart the server.");
        }
    }

    /// <summary>Lists this database's prepared transactions whose names start with the prefix.</summary>
    public static async Task<IReadOnlyList<PreparedName>> ListAsync(
        NpgsqlDataSource source, string prefix, CancellationToken cancellationToken)
    {
        using var command = source.CreateCommand(
            "SELECT gid FROM pg_prepared_xacts WHERE database = current_database() AND starts_with(gid, $1) ORDER BY prepared");
        command.Parameters.Add(new NpgsqlParameter { Value = prefix });
        var names = new List<PreparedName>();
        var reader = await command.ExecuteReaderAsync(cancellationToken).ConfigureAwait(false);
        await using var closing = reader.ConfigureAwait(false);
        while (await reader.ReadAsync(cancellationToken).ConfigureAwait(false))
        {
            if (PreparedName.TryParse(reader.GetString(0)) is { } name)
                names.Add(name);
        }

        return names;
    }

    /// <summary>Commits or rolls back a prepared transaction, if it exists. Returns false if another session is working on it.</summary>
    public static async Task<bool> FinishAsync(
        Func<NpgsqlConnection> connect, PreparedName name, bool isCommitted, CancellationToken cancellationToken)
    {
        var connection = connect();
        await using var closing = connection.ConfigureAwait(false);
        await OpenAsync(connection, cancellationToken).ConfigureAwait(false);
        try
        {
            return await FinishOnAsync(connection, name, isCommitted, cancellationToken).ConfigureAwait(false);
        }
        catch (PostgresException failure) when (failure.SqlState == PostgresErrorCodes.InsufficientPrivilege)
        {
            return await FinishAsOwnerAsync(connection, name, isCommitted, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Membership in the owner's role is not enough. The session's role is restored, because a pool need not reset it.</summary>
    private static async Task<bool> FinishAsOwnerAsync(
        NpgsqlConnection connection, PreparedName name, bool isCommitted, CancellationToken cancellationToken)
    {
        using var role = new NpgsqlCommand("SHOW role", connection);
        var before = await role.ExecuteScalarAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            role.CommandText = $"SELECT set_config('role', owner, false) FROM pg_prepared_xacts WHERE gid = '{name}'";
            await role.ExecuteNonQueryAsync(cancellationToken).ConfigureAwait(false);
            return await FinishOnAsync(connection, name, isCommitted, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            role.CommandText = "SELECT set_config('role', $1, false)";
            role.Parameters.Add(new NpgsqlParameter { Value = before });
            if (connection.State == ConnectionState.Open)
                await role.ExecuteNonQueryAsync(CancellationToken.None).ConfigureAwait(false);
        }
    }

    private static async Task<bool> FinishOnAsync(
        NpgsqlConnection connection, PreparedName name, bool isCommitted, CancellationToken cancellationToken)
    {
        using var command = new NpgsqlCommand($"{(isCommitted ? "COMMIT" : "ROLLBACK")} PREPARED '{name}'", connection);
        try
        {
            await command.ExecuteNonQueryAsync(cancellationToken).ConfigureAwait(false);
            return true;
        }
        catch (PostgresException failure) when (failure.SqlState == PostgresErrorCodes.UndefinedObject)
        {
            // Another session has already completed the transaction, or it was never prepared.
            return true;
        }
        catch (PostgresException failure) when (failure.SqlState == PostgresErrorCodes.ObjectNotInPrerequisiteState)
        {
            return false;
        }
    }
}
