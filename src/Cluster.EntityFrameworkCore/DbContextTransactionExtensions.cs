using System.Data;
using Cluster.EntityFrameworkCore;
using Cluster.Transactions.Postgres;
using Microsoft.EntityFrameworkCore;
using Npgsql;

namespace Cluster.Transactions;

/// <summary>Extension methods that enlist an Entity Framework Core context in transactions.</summary>
public static class DbContextTransactionExtensions
{
    /// <summary>
    /// Enlists a context that uses PostgreSQL. Whatever it saves until the transaction's code returns commits atomically with the rest of
    /// the transaction. Enlisting it again in the same attempt does nothing.
    /// <code>
    /// await tx.EnlistAsync(db);
    /// db.Orders.Add(order);
    /// await db.SaveChangesAsync();
    /// </code>
    /// </summary>
    /// <remarks>
    /// The context must not track any entity yet, because the transaction may be retried and must read for itself. An attempt that does not
    /// commit clears the change tracker. After a timeout, <c>RunAsync</c> waits for the code to end, so that the context is free again. The
    /// database needs <c>max_prepared_transactions</c> and <c>AddPostgresTransactionRecovery</c>.
    /// </remarks>
    /// <param name="transaction">The transaction. Call this method in the code that began it.</param>
    /// <param name="context">The context.</param>
    /// <param name="isolation">The PostgreSQL isolation level.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="ArgumentException">The context does not use PostgreSQL.</exception>
    /// <exception cref="InvalidOperationException">
    /// The context tracks entities or is in another transaction. Or the transaction is read-only, is committing, or was begun elsewhere.
    /// </exception>
    /// <exception cref="ClusterException">The server does not allow prepared transactions.</exception>
    /// <exception cref="NpgsqlException">The database is unreachable.</exception>
    public static Task EnlistAsync(
        this ClusterTransaction transaction,
        DbContext context,
        PostgresIsolation isolation = PostgresIsolation.Serializable,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(transaction);
        ArgumentNullException.ThrowIfNull(context);

        // This method is not async, so the strategy applies to the caller.
        SingleAttemptStrategy.Use(context);
        return PostgresBranches.Find(transaction, context) is null
            ? BeginAsync(transaction, context, isolation, cancellationToken)
            : Task.CompletedTask;
    }

    private static async Task BeginAsync(
        ClusterTransaction transaction, DbContext context, PostgresIsolation isolation, CancellationToken cancellationToken)
    {
        var name = context.GetType().Name;
        var connection = (context.Database.IsRelational() ? context.Database.GetDbConnection() : null) as NpgsqlConnection
            ?? throw new ArgumentException(
                $"{name} uses {context.Database.ProviderName}, but only PostgreSQL can take part in transactions. "
                    + "Change other databases in a saga's step, or in the handler of a message from tx.Send.",
                nameof(context));
        if (connection.State != ConnectionState.Closed || System.Transactions.Transaction.Current is not null)
        {
            throw new InvalidOperationException(
                $"{name} has an open connection, or is in a transaction or a TransactionScope, so it can't join transaction "
                + $"{transaction.Name}. End that first, or use another context under TransactionScopeOption.Suppress.");
        }

        if (context.ChangeTracker.Entries().FirstOrDefault() is { } tracked)
        {
            throw new InvalidOperationException(
                $"{name} already tracks an entity of type {tracked.Metadata.DisplayName()}. The transaction would not read it, and a retry "
                + "would lose changes to it. Load and change entities after EnlistAsync, and call ChangeTracker.Clear() before RunAsync.");
        }

        var enlisted = new EnlistedContext(context, connection);
        transaction.NonGrain.Observe(enlisted);
        var branch = await PostgresBranches
            .EnlistAsync(transaction, context, enlisted.CreateConnection, isolation, cancellationToken, enlisted.OpenAsync)
            .ConfigureAwait(false);
        await enlisted.UseAsync(branch, cancellationToken).ConfigureAwait(false);
    }
}
