using System.Data.Common;
using System.Text.RegularExpressions;

namespace Cluster.Locks.Fencing;

/// <summary>
/// Checks fencing tokens against a table in your own database that stores the newest token of each resource. Works with PostgreSQL and
/// SQLite through any ADO.NET provider. A transaction that enters with an older token is rejected. One that has entered blocks other
/// transactions on the same resource until it ends.
/// </summary>
/// <remarks>
/// <para>Work that follows <see cref="EnterAsync"/> commits only if no transaction with a newer token has already entered the resource and
/// committed. The guarantee depends only on the database, not on clocks or leases. A holder that is paused inside its transaction blocks
/// its successor, so set a limit in the database (in PostgreSQL, <c>idle_in_transaction_session_timeout</c>).</para>
/// <para>A row with its own token column does not need this table. This statement changes no row if the token is stale:
/// <c>UPDATE orders SET state = @state, token = @token WHERE id = @id AND token &lt;= @token</c></para>
/// </remarks>
/// <example><code>
/// await using var held = await cluster.Locks.AcquireAsync("orders/42", cancellationToken);
/// await using var transaction = await connection.BeginTransactionAsync(cancellationToken);
/// await fence.EnterAsync(transaction, held.Name, held.FencingToken, cancellationToken);
/// // your statements
/// await transaction.CommitAsync(cancellationToken);
/// </code></example>
public sealed partial class SqlFence
{
    private const string UniqueViolation = "23505";
    private const string DuplicateTable = "42P07";

    /// <summary>Initializes a fence that uses the specified table. The table name may include a schema.</summary>
    /// <exception cref="ArgumentException">
    /// The name is not a plain identifier: letters, digits and underscores, with at most one dot.
    /// </exception>
    public SqlFence(string table = "cluster_fences")
    {
        if (!PlainName().IsMatch(table))
        {
            throw new ArgumentException(
                $"'{table}' is not a valid table name. Use letters, digits and underscores, with at most one dot.", nameof(table));
        }
        CreateStatement = $"CREATE TABLE IF NOT EXISTS {table} (resource text PRIMARY KEY, token bigint NOT NULL)";
        EnterStatement =
            $"INSERT INTO {table} AS fence (resource, token) VALUES (@resource, @token) "
            + "ON CONFLICT (resource) DO UPDATE SET token = excluded.token WHERE fence.token <= excluded.token";
        NewestStatement = $"SELECT token FROM {table} WHERE resource = @resource";
    }

    /// <summary>Gets the SQL statement that creates the table.</summary>
    public string CreateStatement { get; }

    /// <summary>
    /// Gets the SQL statement that accepts <c>@token</c> for <c>@resource</c>, for use in your own commands. It changes one row, or none if
    /// a newer token was already accepted.
    /// </summary>
    public string EnterStatement { get; }

    private string NewestStatement { get; }

    /// <summary>Creates the table if it does not exist. Any number of processes can call this concurrently.</summary>
    public async Task CreateAsync(DbConnection connection, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(connection);
        using var command = connection.CreateCommand();
        command.CommandText = CreateStatement;
        try
        {
            await command.ExecuteNonQueryAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (DbException e) when (e.SqlState is UniqueViolation or DuplicateTable)
        {
            // PostgreSQL's IF NOT EXISTS misses a table that is being created concurrently. The table exists now.
        }
    }

    /// <summary>Checks and records a fencing token in a transaction. Call it before the transaction touches the resource.</summary>
    /// <param name="transaction">The database transaction. Roll it back if this method throws.</param>
    /// <param name="resource">The name of the guarded resource, usually the name of the lock.</param>
    /// <param name="token">The fencing token. Must be greater than 0.</param>
    /// <param name="cancellationToken">Cancels the wait for a transaction that entered earlier.</param>
    /// <exception cref="StaleTokenException">A newer token was already accepted.</exception>
    public async Task EnterAsync(DbTransaction transaction, string resource, long token, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(transaction);
        ArgumentException.ThrowIfNullOrEmpty(resource);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(token);
        using var enter = Command(transaction, EnterStatement, ("resource", resource), ("token", token));
        if (await enter.ExecuteNonQueryAsync(cancellationToken).ConfigureAwait(false) > 0)
            return;
        using var find = Command(transaction, NewestStatement, ("resource", resource));
        throw new StaleTokenException(resource, token, (long)(await find.ExecuteScalarAsync(cancellationToken).ConfigureAwait(false))!);
    }

    private static DbCommand Command(DbTransaction transaction, string text, params ReadOnlySpan<(string Name, object Value)> values)
    {
        var connection = transaction.Connection
            ?? throw new ArgumentException("The transaction has ended: it was committed or rolled back.", nameof(transaction));
        var command = connection.CreateCommand();
        command.Transaction = transaction;
        command.CommandText = text;
        foreach (var (name, value) in values)
        {
            var parameter = command.CreateParameter();
            parameter.ParameterName = name;
            parameter.Value = value;
            command.Parameters.Add(parameter);
        }

        return command;
    }

    [GeneratedRegex(@"^[A-Za-z_][A-Za-z0-9_]*(\.[A-Za-z_][A-Za-z0-9_]*)?$")]
    private static partial Regex PlainName();
}
