using Cluster.Transactions.Running;
using Npgsql;

namespace Cluster.Transactions.Postgres;

/// <summary>Adapts a branch to the participant interface.</summary>
internal sealed class PostgresParticipant(object source, PostgresBranch branch, int number, ClusterTransaction owner)
    : IBuiltInParticipant, IAttemptObserver
{
    /// <summary>How long the caller of a committed transaction waits for an unreachable database.</summary>
    private static readonly TimeSpan CommitTimeout = TimeSpan.FromSeconds(5);

    /// <summary>How long an aborted attempt's code may keep its connection. Orleans does not always report the end of the code.</summary>
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromMinutes(1);

    private readonly TaskCompletionSource _committed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public string Name => $"PostgreSQL {number}";

    public object Source => source;

    public PostgresBranch Branch => branch;

    public Exception? Refusal { get; private set; }

    public Exception? RefusalCause { get; private set; }

    public async ValueTask<TransactionVote> PrepareAsync(string transaction, CancellationToken cancellationToken)
    {
        RefusalCause = branch.Conflict;
        if (RefusalCause is not null)
            return TransactionVote.No;
        try
        {
            await branch.PrepareAsync(cancellationToken).ConfigureAwait(false);
            return TransactionVote.Yes;
        }
        catch (Exception failure) when (failure is NpgsqlException or InvalidOperationException)
        {
            if (PostgresBranch.IsRetryable(failure) || branch.Conflict is not null)
                RefusalCause = failure;
            else
                Refusal = failure;
            return TransactionVote.No;
        }
    }

    public async ValueTask CommitAsync(string transaction, CancellationToken cancellationToken)
    {
        await branch.FinishAsync(true, cancellationToken).ConfigureAwait(false);
        _committed.TrySetResult();
    }

    /// <summary>Interrupts code that is still running, and closes the connection only once nothing else uses it.</summary>
    public async ValueTask AbortAsync(string transaction, CancellationToken cancellationToken)
    {
        using var ended = new CancellationTokenSource();
        var interrupting = owner.IsCodeRunning ? branch.InterruptAsync(ended.Token) : Task.CompletedTask;
        await _ended.Task.WaitAsync(CloseTimeout, owner.NonGrain.Time, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await ended.CancelAsync().ConfigureAwait(false);
        try
        {
            await interrupting.ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (interrupting.IsCanceled)
        {
            // The code has ended by itself.
        }
        finally
        {
            await branch.FinishAsync(false, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>PostgreSQL's isolation level governs the reads, so only a conflict that it has reported can refute them.</summary>
    public ValueTask<bool> ConfirmAsync(CancellationToken cancellationToken) => ValueTask.FromResult(branch.Conflict is null);

    public bool IsConflict(Exception failure) => PostgresBranch.IsRetryable(failure);

    public void CodeEnded()
    {
    }

    /// <summary>Waits for <c>COMMIT PREPARED</c>, so that the caller's next query sees the rows.</summary>
    public async Task AttemptEndedAsync(bool isCommitted)
    {
        _ended.TrySetResult();
        if (isCommitted)
            await _committed.Task.WaitAsync(CommitTimeout, owner.NonGrain.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
