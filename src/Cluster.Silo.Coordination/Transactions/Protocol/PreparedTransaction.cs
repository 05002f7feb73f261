using Cluster.Transactions.Protocol;

namespace Cluster.Silo.Transactions.Protocol;

/// <summary>A promise: the writes to apply here if a transaction commits, and the writers to ask for its outcome.</summary>
/// <param name="Transaction">The transaction.</param>
/// <param name="Session">Its session here.</param>
/// <param name="Rule">How the outcome is decided.</param>
/// <param name="Writers">Either all writers, or only this participant and the writer that has the full list.</param>
/// <param name="Writes">The transaction's writes at this participant.</param>
/// <param name="HasAllWriters">Whether <paramref name="Writers"/> is the full list.</param>
/// <param name="Dependencies">
/// The dependencies: local sessions whose undecided writes this transaction read or overwrote. The promise becomes binding when all of them
/// commit. If one aborts, a single write removes both promises, so a dependency that is missing from the record has committed.
/// </param>
internal sealed record PreparedTransaction(
    TransactionId Transaction, SessionId Session, DecisionRule Rule, IReadOnlyList<ParticipantSession> Writers,
    ArrayMap<string, byte[]?> Writes,
    bool HasAllWriters, IReadOnlyList<SessionId> Dependencies);
