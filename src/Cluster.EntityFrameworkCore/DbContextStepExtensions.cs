using Cluster.EntityFrameworkCore;
using Cluster.Transactions.Running;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;

namespace Cluster.Sagas;

/// <summary>Extension methods with which saga steps change a database through Entity Framework Core exactly once.</summary>
public static class DbContextStepExtensions
{
    /// <summary>
    /// Runs a change and saves the context as the effect of a step, exactly once, however often or late the step is attempted. The changes
    /// and the step's row in the <see cref="StepBarrier"/> are written in one database transaction.
    /// <code>
    /// await step.ApplyAsync(db, async () => await db.Orders.AddAsync(order));
    /// </code>
    /// </summary>
    /// <remarks>
    /// If the context is in a transaction, the change joins it. Enlist the context in a Cluster transaction first, and the change can also
    /// call transactional grains. A refusal then aborts that transaction, and does not close the step.
    /// </remarks>
    /// <param name="step">The current attempt. Call this method once for each database.</param>
    /// <param name="context">A context on PostgreSQL or SQLite. Its database needs <see cref="StepBarrier.TableDefinition"/>.</param>
    /// <param name="change">Makes the changes, unless the barrier skips them. If it throws, nothing is saved.</param>
    /// <param name="cancellationToken">Cancels the call. The change may still have taken effect.</param>
    /// <returns>The barrier's verdict.</returns>
    /// <exception cref="SagaStepRefusedException">
    /// The function refused the change, or the step was compensated before this attempt arrived.
    /// </exception>
    /// <exception cref="InvalidOperationException">
    /// The context has unsaved changes, or this attempt has already applied a change to the same database.
    /// </exception>
    public static async Task<LedgerVerdict> ApplyAsync(
        this SagaStep step, DbContext context, Func<Task> change, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(step);
        ArgumentNullException.ThrowIfNull(context);
        ArgumentNullException.ThrowIfNull(change);
        if (context.ChangeTracker.HasChanges())
        {
            throw new InvalidOperationException(
                $"{context.GetType().Name} has changes that the barrier would not cover. Make them in the function that ApplyAsync gets.");
        }

        SingleAttemptStrategy.Use(context);
        var joined = context.Database.CurrentTransaction;
        if (joined is null && TransactionScope.FindActive() is { } scope)
            throw AmbientTransaction.Refusal("SagaStep.ApplyAsync", scope, "its context is not enlisted", "Call tx.EnlistAsync first");

        // A joined transaction may be retried, so only a second change in the same one is certain to be a mistake.
        var participant = joined is null ? $"The database of {context.GetType().Name}" : $"The transaction {joined.TransactionId}";
        step.ThrowIfApplied(participant);
        try
        {
            var verdict = await (joined is null
                ? CommitAsync(context, own => ApplyInAsync(own, step, context, change, cancellationToken), cancellationToken)
                : ApplyInAsync(joined, step, context, change, cancellationToken)).ConfigureAwait(false);
            step.RecordApplied(participant);
            return verdict;
        }
        catch (SagaStepRefusedException refusal) when (joined is null && step.Operation == SagaOperation.Run)
        {
            // Closing the step keeps a late attempt from taking effect. If one has taken effect meanwhile, the step has succeeded.
            var verdict = await CommitAsync(
                context, own => StepBarrier.CloseAsync(own.GetDbTransaction(), step.Key, cancellationToken), cancellationToken)
                .ConfigureAwait(false);
            if (verdict != LedgerVerdict.AlreadyDone)
                throw new SagaStepRefusedException(refusal.Message, refusal, isClosed: true);

            step.HasTakenEffect = true;
            return verdict;
        }
    }

    private static async Task<LedgerVerdict> CommitAsync(
        DbContext context, Func<IDbContextTransaction, Task<LedgerVerdict>> work, CancellationToken cancellationToken)
    {
        var transaction = await context.Database.BeginTransactionAsync(cancellationToken).ConfigureAwait(false);
        await using var rollback = transaction.ConfigureAwait(false);
        var verdict = await work(transaction).ConfigureAwait(false);
        await transaction.CommitAsync(cancellationToken).ConfigureAwait(false);
        return verdict;
    }

    private static async Task<LedgerVerdict> ApplyInAsync(
        IDbContextTransaction transaction, SagaStep step, DbContext context, Func<Task> change, CancellationToken cancellationToken)
    {
        var verdict = await StepBarrier.EnterAsync(transaction.GetDbTransaction(), step.Key, step.Operation, cancellationToken)
            .ConfigureAwait(false);
        if (verdict == LedgerVerdict.TooLate)
            throw step.TooLate();

        if (verdict == LedgerVerdict.Proceed)
        {
            try
            {
                await change().ConfigureAwait(false);
                await context.SaveChangesAsync(cancellationToken).ConfigureAwait(false);
            }
            catch
            {
                context.ChangeTracker.Clear();
                throw;
            }
        }

        step.HasTakenEffect |= verdict != LedgerVerdict.NothingToUndo;
        return verdict;
    }
}
