using Npgsql;

namespace Cluster.Transactions.Postgres;

/// <summary>A PostgreSQL database that is enlisted in a transaction.</summary>
/// <remarks>
/// Disposing this object does not close the connection. The transaction owns the connection, and closes it after it commits or rolls back.
/// Do not issue <c>COMMIT</c> or <c>ROLLBACK</c> yourself. The commit fails if you use a feature that PostgreSQL cannot prepare: temporary
/// tables, foreign tables, <c>LISTEN</c>, <c>NOTIFY</c>, or cursors declared <c>WITH HOLD</c>.
/// </remarks>
public sealed class EnlistedDatabase : IAsyncDisposable
{
    private readonly PostgresBranch _branch;
    private bool _isDisposed;

    internal EnlistedDatabase(PostgresBranch branch) => _branch = branch;

    /// <summary>Gets the connection, on which the database transaction has already begun.</summary>
    /// <exception cref="InvalidOperationException">The transaction is committing or has finished.</exception>
    /// <exception cref="ObjectDisposedException">This object has been disposed.</exception>
    public NpgsqlConnection Connection
    {
        get
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            return _branch.Connection;
        }
    }

    /// <summary>
    /// Gets the database transaction, for code that needs a <c>DbTransaction</c>, such as a step barrier or Dapper. Do not commit, roll
    /// back or dispose it.
    /// </summary>
    /// <inheritdoc cref="Connection" path="/exception"/>
    public NpgsqlTransaction Transaction
    {
        get
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            return _branch.Transaction;
        }
    }

    /// <summary>Creates a command on the connection.</summary>
    /// <inheritdoc cref="Connection" path="/exception"/>
    public NpgsqlCommand CreateCommand(string sql) => new(sql, Connection);

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        _isDisposed = true;
        return ValueTask.CompletedTask;
    }
}
