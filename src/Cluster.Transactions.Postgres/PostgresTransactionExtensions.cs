using Cluster.Registers;
using Cluster.Transactions.Postgres;
using Npgsql;

namespace Cluster.Transactions;

/// <summary>Extension methods that enlist PostgreSQL in transactions.</summary>
public static class PostgresTransactionExtensions
{
    /// <summary>
    /// Enlists a database in the transaction. Work on the returned connection commits atomically with the rest of the transaction, using
    /// PostgreSQL's <c>PREPARE TRANSACTION</c>. Enlisting the same data source again in the same transaction returns the same connection.
    /// </summary>
    /// <remarks>
    /// <para>
    /// The commit is atomic under any failure. If the process that runs the transaction dies after it has prepared, another process that
    /// called <c>services.AddPostgresTransactionRecovery(...)</c> completes the transaction.
    /// </para>
    /// <para>
    /// The isolation level applies only within the database. To serialize rows with grains, registers and other databases, write them, or
    /// read them <c>FOR SHARE</c> or <c>FOR UPDATE</c>. A serialization failure or deadlock in PostgreSQL causes the transaction to be
    /// retried.
    /// </para>
    /// <para>The connection does not join an ambient <c>TransactionScope</c>. The scope and the transaction end independently.</para>
    /// </remarks>
    /// <param name="transaction">The transaction. Call this method in the code that began it.</param>
    /// <param name="dataSource">
    /// The database. Its server's <c>max_prepared_transactions</c> must be at least the number of transactions that commit concurrently.
    /// </param>
    /// <param name="isolation">The PostgreSQL isolation level. Only the first call for a data source sets it.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="ClusterException">
    /// The server does not allow prepared transactions. The message names the setting to change.
    /// </exception>
    /// <exception cref="NpgsqlException">The database is unreachable.</exception>
    /// <exception cref="QuorumUnreachableException">The cluster's identity cannot be read.</exception>
    /// <exception cref="InvalidOperationException">The transaction is read-only, is committing, or was begun elsewhere.</exception>
    public static async Task<EnlistedDatabase> EnlistAsync(
        this ClusterTransaction transaction,
        NpgsqlDataSource dataSource,
        PostgresIsolation isolation = PostgresIsolation.Serializable,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(transaction);
        ArgumentNullException.ThrowIfNull(dataSource);
        return new EnlistedDatabase(PostgresBranches.Find(transaction, dataSource) ?? await PostgresBranches
            .EnlistAsync(transaction, dataSource, dataSource.CreateConnection, isolation, cancellationToken).ConfigureAwait(false));
    }
}
