using Cluster.Transactions.Postgres;
using Cluster.Transactions.Running;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using Npgsql;

namespace Cluster.EntityFrameworkCore;

/// <summary>
/// Lends a context the connection of one attempt. The attempt does not use the context's own connection: after a timeout has closed that,
/// EF Core would reopen it, and the code that is still running would save its changes outside the transaction.
/// </summary>
internal sealed class EnlistedContext : IAttemptObserver
{
    private readonly DbContext _context;
    private readonly DbContextId _lease;
    private readonly bool _isPooled;
    private readonly bool _ownsConnection;
    private readonly NpgsqlConnection _connection;
    private PostgresBranch? _branch;

    public EnlistedContext(DbContext context, NpgsqlConnection connection)
    {
        var options = context.GetService<IDbContextOptions>();
        var given = RelationalOptionsExtension.Extract(options);
        (_context, _lease) = (context, context.ContextId);
        _isPooled = options.FindExtension<CoreOptionsExtension>()?.MaxPoolSize is not null;
        _ownsConnection = given.Connection != connection || given.IsConnectionOwned;

        // A context disposes the connection that it owns when it gets another one.
        _connection = _ownsConnection ? PostgresBranch.Clone(connection) : connection;
    }

    /// <summary>The caller would dispose the context, and a pool would lend it to another request while the code still uses it.</summary>
    public bool BorrowsFromCaller => true;

    private bool IsDisposed
    {
        get
        {
            try
            {
                _ = _context.Database;
                return _context.ContextId != _lease;
            }
            catch (ObjectDisposedException)
            {
                return true;
            }
        }
    }

    public NpgsqlConnection CreateConnection() => PostgresBranch.Clone(_connection);

    /// <summary>Lets the context open the connection, so that its interceptors can set the tenant.</summary>
    public Task OpenAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        _context.Database.SetDbConnection(connection, contextOwnsConnection: false);
        return _context.Database.OpenConnectionAsync(cancellationToken);
    }

    public Task UseAsync(PostgresBranch branch, CancellationToken cancellationToken)
    {
        _branch = branch;
        _context.SaveChangesFailed += OnSaveFailed;
        return _context.Database.UseTransactionAsync(branch.Transaction, cancellationToken);
    }

    public void CodeEnded()
    {
        _context.SaveChangesFailed -= OnSaveFailed;
        if (!IsDisposed)
        {
            _context.Database.CurrentTransaction?.Dispose();
            ResetOpenCount();
            _context.Database.SetDbConnection(_ownsConnection ? CreateConnection() : _connection, _ownsConnection);
        }
        else if (_isPooled)
        {
            throw new InvalidOperationException(
                $"The pooled {_context.GetType().Name} went back to its pool with the transaction's connection. Nothing was committed. "
                + "Create the context before RunAsync, and dispose it afterward.");
        }
    }

    public Task AttemptEndedAsync(bool isCommitted)
    {
        // The next attempt must not take rolled-back values for the stored ones.
        if (!isCommitted && !IsDisposed)
            _context.ChangeTracker.Clear();
        return Task.CompletedTask;
    }

    /// <summary>EF Core forgets its open calls only by disposing a connection that it owns. The attempt's one must stay open.</summary>
    private void ResetOpenCount()
    {
        _context.Database.SetDbConnection(CreateConnection(), contextOwnsConnection: true);
        _context.GetService<IRelationalConnection>().Dispose();
    }

    /// <summary>EF Core rolls a failed save back to a savepoint, so PostgreSQL would commit the rest after a conflict.</summary>
    private void OnSaveFailed(object? sender, SaveChangesFailedEventArgs failed) => _branch?.RecordFailure(failed.Exception);
}
