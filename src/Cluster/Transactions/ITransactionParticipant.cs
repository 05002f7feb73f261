namespace Cluster.Transactions;

/// <summary>
/// A transaction participant that is not a grain, such as a database, a queue or a file. Implement this interface and pass an instance to
/// <see cref="ClusterTransaction.Enlist"/>.
/// </summary>
/// <remarks>
/// <para>The contract is two-phase commit (Gray 1978) with presumed abort. The decision is written to a replicated register after all
/// votes. A participant that has lost its coordinator can therefore always get the decision, from any process, with
/// <see cref="ClusterTransactions.ResolveAsync"/>.</para>
/// <para>After a yes vote, the participant's work must be durable, and must be able to commit or abort, even from another process or after
/// a crash. If the participant finds work that has been prepared and undecided for too long, it must call
/// <see cref="ClusterTransactions.ResolveAsync"/> and apply the result. It must look for such work after a restart at the latest.</para>
/// <para>Participants that are not grains prepare in parallel, before the grains do. For strict serializability, a participant must keep
/// the data that the transaction read or wrote unchanged until it has voted, and must hide the writes from others until it receives the
/// decision.</para>
/// <para>Calls for one transaction never overlap. A call may be repeated, and an abort may arrive without a prepare; neither is an
/// error.</para>
/// </remarks>
public interface ITransactionParticipant
{
    /// <summary>
    /// Gets the name that distinguishes this participant from the others in the transaction. It also appears in error messages.
    /// </summary>
    string Name { get; }

    /// <summary>
    /// Prepares the participant and returns its vote. A yes vote is a promise to commit on request, whatever happens. An exception counts
    /// as a no vote.
    /// </summary>
    /// <param name="transaction">
    /// The name of the transaction (<see cref="ClusterTransaction.Name"/>): at most 60 characters from 0-9, a-f and the hyphen.
    /// </param>
    /// <param name="cancellationToken">Canceled when the coordinator stops waiting for the call.</param>
    ValueTask<TransactionVote> PrepareAsync(string transaction, CancellationToken cancellationToken);

    /// <summary>Makes the transaction's work visible and durable. If this method throws, it is called again.</summary>
    /// <inheritdoc cref="PrepareAsync" path="/param"/>
    ValueTask CommitAsync(string transaction, CancellationToken cancellationToken);

    /// <summary>
    /// Undoes the transaction's work. If this method throws, it is not called again, and the participant must find the prepared work
    /// itself.
    /// </summary>
    /// <inheritdoc cref="PrepareAsync" path="/param"/>
    ValueTask AbortAsync(string transaction, CancellationToken cancellationToken);
}
