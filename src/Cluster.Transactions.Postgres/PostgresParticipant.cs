using Cluster.Transactions.Running;
using Npgsql;

namespace Cluster.Transactions.Postgres;

/// <summary>Adapts a branch to the participant interface.</summary>
internal sealed class PostgresParticipant(PostgresBranch branch, int number) : IBuiltInParticipant
{
    public string Name => $"PostgreSQL {number}";

    public PostgresBranch Branch => branch;

    public Exception? Refusal { get; private set; }

    public Exception? RefusalCause { get; private set; }

    public async ValueTask<TransactionVote> PrepareAsync(string transaction, CancellationToken cancellationToken)
    {
        try
        {
            await branch.PrepareAsync(cancellationToken).ConfigureAwait(false);
            return TransactionVote.Yes;
        }
        catch (Exception failure) when (failure is NpgsqlException or InvalidOperationException)
        {
            if (PostgresBranch.IsRetryable(failure))
                RefusalCause = failure;
            else
                Refusal = failure;
            return TransactionVote.No;
        }
    }

    public async ValueTask CommitAsync(string transaction, CancellationToken cancellationToken) =>
        await branch.FinishAsync(true, cancellationToken).ConfigureAwait(false);

    public async ValueTask AbortAsync(string transaction, CancellationToken cancellationToken) =>
        await branch.FinishAsync(false, cancellationToken).ConfigureAwait(false);

    /// <summary>Always succeeds: PostgreSQL's isolation level governs the reads, and no further validation is possible.</summary>
    public ValueTask<bool> ConfirmAsync(CancellationToken cancellationToken) => ValueTask.FromResult(true);

    public bool IsConflict(Exception failure) => PostgresBranch.IsRetryable(failure);
}
