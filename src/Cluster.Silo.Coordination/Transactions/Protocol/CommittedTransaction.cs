using Cluster.Transactions.Protocol;

namespace Cluster.Silo.Transactions.Protocol;

/// <summary>A commit that is applied here, and retained because the coordinator or another writer may still ask about it.</summary>
/// <param name="Transaction">The transaction.</param>
/// <param name="Session">Its session here.</param>
/// <param name="Writers">This participant and the writers that it may exchange inquiries with.</param>
/// <param name="IsAcknowledged">Whether the coordinator knows the outcome, so that only the other writers may still ask.</param>
internal sealed record CommittedTransaction(
    TransactionId Transaction, SessionId Session, IReadOnlyList<ParticipantSession> Writers, bool IsAcknowledged = false);
