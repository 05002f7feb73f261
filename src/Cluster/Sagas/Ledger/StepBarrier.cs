using System.Data.Common;

namespace Cluster.Sagas;

/// <summary>
/// A participant's barrier in a PostgreSQL or SQLite database. It works like <see cref="StepLedger"/>, but keeps its entries in a table
/// that changes in the same transaction as the step's effect.
/// <code>
/// await using var transaction = await connection.BeginTransactionAsync();
/// if (await StepBarrier.EnterAsync(transaction, step.Key, step.Operation) == LedgerVerdict.Proceed)
///     await TakeSeatAsync(transaction);
/// await transaction.CommitAsync();
/// </code>
/// </summary>
public static class StepBarrier
{
    /// <summary>The SQL statement that creates the barrier table. Run it once, or call <see cref="CreateTableAsync"/>.</summary>
    public const string TableDefinition = """
        CREATE TABLE IF NOT EXISTS cluster_step_barrier (
            step_key VARCHAR(300) PRIMARY KEY,
            mark SMALLINT NOT NULL,
            noted_at TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP
        )
        """;

    /// <summary>Creates the barrier table if it does not exist.</summary>
    public static async Task CreateTableAsync(DbConnection connection, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(connection);
        using var command = connection.CreateCommand();
        command.CommandText = TableDefinition;
        await command.ExecuteNonQueryAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Determines whether a request should take effect, and records it in the transaction. Other requests for the same step wait until the
    /// transaction ends. Commit whatever the verdict: the entry for a compensation with nothing to undo is what blocks a late step.
    /// </summary>
    /// <param name="transaction">The transaction that applies the effect. Its isolation level must be read committed or stronger.</param>
    /// <param name="key">The key of the step, from <see cref="SagaStep.Key"/>.</param>
    /// <param name="operation">The requested operation, from <see cref="SagaStep.Operation"/>.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="DbException">The database failed. Roll back the transaction and let the attempt fail.</exception>
    public static async Task<LedgerVerdict> EnterAsync(
        DbTransaction transaction, string key, SagaOperation operation, CancellationToken cancellationToken = default) =>
        await EnterAsync(transaction, key, mark => LedgerRules.Evaluate(mark, operation), cancellationToken).ConfigureAwait(false);

    /// <summary>Closes a step unless it has taken effect, in which case the verdict is <see cref="LedgerVerdict.AlreadyDone"/>.</summary>
    internal static Task<LedgerVerdict> CloseAsync(DbTransaction transaction, string key, CancellationToken cancellationToken) =>
        EnterAsync(
            transaction,
            key,
            mark => LedgerRules.Evaluate(mark, mark == LedgerMark.None ? SagaOperation.Compensate : SagaOperation.Run),
            cancellationToken);

    private static async Task<LedgerVerdict> EnterAsync(
        DbTransaction transaction, string key, Func<LedgerMark, (LedgerVerdict, LedgerMark)> evaluate, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(transaction);
        ArgumentException.ThrowIfNullOrEmpty(key);

        // Insert the row first. If two requests for a new step race, the second blocks on the first one's row and then sees its mark.
        await ExecuteAsync(
            transaction, "INSERT INTO cluster_step_barrier (step_key, mark) VALUES (@key, 0) ON CONFLICT (step_key) DO NOTHING", key, null,
            cancellationToken).ConfigureAwait(false);
        await ExecuteAsync(transaction, "UPDATE cluster_step_barrier SET mark = mark WHERE step_key = @key", key, null, cancellationToken)
            .ConfigureAwait(false);
        var found = await ExecuteAsync(
            transaction, "SELECT mark FROM cluster_step_barrier WHERE step_key = @key", key, null, cancellationToken).ConfigureAwait(false);
        var (verdict, mark) = evaluate((LedgerMark)Convert.ToInt32(found, System.Globalization.CultureInfo.InvariantCulture));
        if (verdict is LedgerVerdict.Proceed or LedgerVerdict.NothingToUndo)
        {
            await ExecuteAsync(
                transaction, "UPDATE cluster_step_barrier SET mark = @mark, noted_at = CURRENT_TIMESTAMP WHERE step_key = @key", key,
                (int)mark, cancellationToken).ConfigureAwait(false);
        }
        return verdict;
    }

    private static async Task<object?> ExecuteAsync(
        DbTransaction transaction, string sql, string key, int? mark, CancellationToken cancellationToken)
    {
        var connection = transaction.Connection ?? throw new ArgumentException("The transaction has ended.", nameof(transaction));
        using var command = connection.CreateCommand();
        command.Transaction = transaction;
#pragma warning disable CA2100 // The statements are the constants above.
        command.CommandText = sql;
#pragma warning restore CA2100
        Add(command, "@key", key);
        if (mark is not null)
            Add(command, "@mark", mark);
        return await command.ExecuteScalarAsync(cancellationToken).ConfigureAwait(false);
    }

    private static void Add(DbCommand command, string name, object value)
    {
        var parameter = command.CreateParameter();
        (parameter.ParameterName, parameter.Value) = (name, value);
        command.Parameters.Add(parameter);
    }
}
