using System.Data;
using Npgsql;

namespace Cluster.Transactions.Postgres;

/// <summary>One database's part in one attempt at a transaction.</summary>
internal sealed class PostgresBranch(
    Func<NpgsqlConnection> connect, NpgsqlConnection connection, NpgsqlTransaction transaction, PreparedName name, TimeProvider time)
    : IAsyncDisposable
{
    /// <summary>A transaction-local setting that identifies the transaction on the server.</summary>
    private const string Marker = "cluster.transaction";

    private static readonly TimeSpan MinDelay = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(1);
    private readonly int _processId = connection.ProcessID;
    private State _state;
    private volatile bool _isInterrupted;
    private volatile Exception? _conflict;

    private enum State
    {
        Active,

        /// <summary>The transaction may be prepared on the server.</summary>
        Preparing,
        Over,
    }

    public NpgsqlConnection Connection => IsUsable ? connection : throw Closed();

    public NpgsqlTransaction Transaction => IsUsable ? transaction : throw Closed();

    /// <summary>A failure that requires another attempt, even if the transaction's code has caught it or has never seen it.</summary>
    public Exception? Conflict => _conflict;

    private bool IsUsable => _state == State.Active && !_isInterrupted;

    /// <summary>Opens a connection, unless <paramref name="open"/> does so, and begins a transaction on it.</summary>
    public static async Task<PostgresBranch> BeginAsync(
        Func<NpgsqlConnection> connect, PreparedName name, PostgresIsolation isolation, TimeProvider time,
        CancellationToken cancellationToken, Func<NpgsqlConnection, CancellationToken, Task>? open = null)
    {
        var connection = connect();
        try
        {
            await (open ?? PreparedTransactions.OpenAsync)(connection, cancellationToken).ConfigureAwait(false);
            await PreparedTransactions.CheckAsync(connection, cancellationToken).ConfigureAwait(false);
            var transaction = await connection.BeginTransactionAsync(LevelOf(isolation), cancellationToken).ConfigureAwait(false);
            await ExecuteAsync(connection, $"SET LOCAL {Marker} = '{name}'", cancellationToken).ConfigureAwait(false);

            // An interceptor may have chosen another database while the connection opened, and the decision must go there.
            var template = Clone(connection);
            var branch = new PostgresBranch(() => Clone(template), connection, transaction, name, time);
            connection.StateChange += (_, change) => branch.OnStateChange(change.CurrentState);
            return branch;
        }
        catch
        {
            await connection.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Creates a closed connection with the same data source and password.</summary>
    public static NpgsqlConnection Clone(ICloneable original) => (NpgsqlConnection)original.Clone();

    /// <summary>Records a command's failure, which a rollback to a savepoint may hide from <see cref="PrepareAsync"/>.</summary>
    public void RecordFailure(Exception failure)
    {
        if (IsRetryable(failure))
            _conflict ??= failure;
    }

    /// <summary>
    /// Prepares the transaction even if it appears read-only. Notifications and writes to foreign tables get no transaction ID, and a plain
    /// commit would apply them before the decision.
    /// </summary>
    /// <exception cref="PostgresException">The transaction cannot be prepared and is rolled back.</exception>
    /// <exception cref="NpgsqlException">The transaction may or may not be prepared.</exception>
    /// <exception cref="InvalidOperationException">User code has ended the transaction on the connection.</exception>
    public async Task PrepareAsync(CancellationToken cancellationToken)
    {
        var prepares = Connection;
        try
        {
            await CheckAsync(prepares, cancellationToken).ConfigureAwait(false);
            _state = State.Preparing;

            // The current role becomes the owner, and a new connection could not finish the transaction of another role. Deferred
            // triggers run first, so that they still see the role that the code has set.
            using var batch = new NpgsqlBatch(prepares)
            {
                BatchCommands =
                {
                    new("SET CONSTRAINTS ALL IMMEDIATE"), new("SET LOCAL role TO DEFAULT"), new($"PREPARE TRANSACTION '{name}'"),
                },
            };
            await batch.ExecuteNonQueryAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (PostgresException failure) when (failure.SqlState == PostgresErrorCodes.FeatureNotSupported)
        {
            _state = State.Over;
            throw Explained(failure);
        }
        catch (PostgresException failure) when (!IsLost(failure))
        {
            // PostgreSQL rolls back a transaction that it cannot prepare.
            _state = State.Over;
            throw;
        }
        finally
        {
            await prepares.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Ends the session from another connection, which frees its locks and fails its commands. Closing the connection would not do: Npgsql
    /// is not thread-safe, so a close beside a command can hang, and leave the transaction open forever.
    /// </summary>
    /// <param name="cancellationToken">Cancels the wait for the other connection.</param>
    public async Task InterruptAsync(CancellationToken cancellationToken)
    {
        _isInterrupted = true;
        var other = connect();
        await using var closing = other.ConfigureAwait(false);
        await PreparedTransactions.OpenAsync(other, cancellationToken).ConfigureAwait(false);

        // The session of a closed connection may serve another caller by now.
        if (connection.State == ConnectionState.Open)
            await ExecuteAsync(other, $"SELECT pg_terminate_backend({_processId})", CancellationToken.None).ConfigureAwait(false);
    }

    /// <summary>Commits or rolls back as decided. Retries while the server is unreachable, until canceled.</summary>
    public async Task FinishAsync(bool isCommitted, CancellationToken cancellationToken)
    {
        if (_state == State.Active)
        {
            // The server rolls back by itself when the connection is closed or reset.
            _state = State.Over;
            try
            {
                await connection.DisposeAsync().ConfigureAwait(false);
            }
            catch (NpgsqlException) when (_isInterrupted)
            {
                // The driver learns only now that the session has ended.
            }
        }

        for (var pause = MinDelay; _state == State.Preparing; pause = pause * 2 < MaxDelay ? pause * 2 : MaxDelay)
        {
            try
            {
                if (await PreparedTransactions.FinishAsync(connect, name, isCommitted, cancellationToken).ConfigureAwait(false))
                    _state = State.Over;
            }
            catch (Exception failure)
                when (failure is NpgsqlException and not PostgresException || failure is PostgresException known && IsLost(known))
            {
                // A prepared transaction survives the outage, so retry.
            }

            if (_state == State.Preparing)
                await Task.Delay(pause, time, cancellationToken).ConfigureAwait(false);
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_state == State.Active)
            await FinishAsync(false, CancellationToken.None).ConfigureAwait(false);
    }

    /// <summary>Whether another attempt may succeed where this one failed.</summary>
    public static bool IsRetryable(Exception failure) => failure switch
    {
        PostgresException known => known.SqlState is PostgresErrorCodes.SerializationFailure or PostgresErrorCodes.DeadlockDetected
            or PostgresErrorCodes.ConfigurationLimitExceeded
            or PostgresErrorCodes.OutOfMemory or PostgresErrorCodes.LockNotAvailable or PostgresErrorCodes.TooManyConnections
            or PostgresErrorCodes.InFailedSqlTransaction
                || IsLost(known),
        NpgsqlException => true,
        { InnerException: { } cause } => IsRetryable(cause), // EF Core wraps the driver's exceptions.
        _ => false,
    };

    /// <summary>Whether the connection to the server was lost, which leaves the command's outcome unknown.</summary>
    private static bool IsLost(PostgresException failure) =>
        failure.SqlState is PostgresErrorCodes.AdminShutdown or PostgresErrorCodes.CrashShutdown or PostgresErrorCodes.CannotConnectNow
        || failure.SqlState.StartsWith("08", StringComparison.Ordinal);

    /// <summary>
    /// Verifies that the connection is still in the transaction that this branch began. Also throws if an earlier command failed, in which
    /// case PREPARE would silently roll back.
    /// </summary>
    private async Task CheckAsync(NpgsqlConnection on, CancellationToken cancellationToken)
    {
        using var command = new NpgsqlCommand($"SELECT current_setting('{Marker}', true)", on);
        if (await command.ExecuteScalarAsync(cancellationToken).ConfigureAwait(false) as string != name.ToString())
        {
            throw new InvalidOperationException(
                $"The transaction on PostgreSQL was ended by the code that used its connection (a COMMIT or ROLLBACK of its own). "
                + $"Leave that to the transaction {name.Transaction}, which was aborted.");
        }
    }

    /// <summary>Keeps a closed connection closed. EF Core would open it again, and each later command would commit by itself.</summary>
    private void OnStateChange(ConnectionState state)
    {
        if (state == ConnectionState.Open)
        {
            throw _conflict is null
                ? Closed()
                : new NpgsqlException($"Transaction {name.Transaction} has lost its connection to PostgreSQL, and is retried.");
        }

        if (connection.FullState != ConnectionState.Closed)
            _conflict ??= new NpgsqlException("The connection to PostgreSQL was lost.");
    }

    private InvalidOperationException Closed() =>
        new($"Transaction {name.Transaction} is committing or has finished: its connection is closed.");

    /// <summary>Adds an explanation to PostgreSQL's error, since the user never issued PREPARE explicitly.</summary>
    private PostgresException Explained(PostgresException failure) => new(
        $"Transaction {name.Transaction} can't commit: PostgreSQL says \"{failure.MessageText}\". Nothing was changed. "
        + $"A transaction over several participants can't use temporary tables, foreign tables"
        + " (postgres_fdw), LISTEN and NOTIFY, or cursors WITH HOLD: "
        + "enlist the other database itself, send messages with tx.Send, and do the rest on a connection of its own.",
        failure.Severity,
        failure.InvariantSeverity,
        failure.SqlState,
        failure.Detail,
        failure.Hint);

    private static async Task ExecuteAsync(NpgsqlConnection on, string sql, CancellationToken cancellationToken)
    {
        using var command = new NpgsqlCommand(sql, on);
        await command.ExecuteNonQueryAsync(cancellationToken).ConfigureAwait(false);
    }

    private static IsolationLevel LevelOf(PostgresIsolation isolation) => isolation switch
    {
        PostgresIsolation.ReadCommitted => IsolationLevel.ReadCommitted,
        PostgresIsolation.RepeatableRead => IsolationLevel.RepeatableRead,
        PostgresIsolation.Serializable => IsolationLevel.Serializable,
        _ => throw new ArgumentOutOfRangeException(nameof(isolation), isolation, "Choose ReadCommitted, RepeatableRead or Serializable."),
    };
}
