using Cluster.Transactions;
using Cluster.Transactions.Protocol;

namespace Cluster.Silo.Transactions.Protocol;

/// <summary>Observes a participant's events, for diagnostics only.</summary>
internal interface IParticipantWatch
{
    /// Records an event. A lock event includes the item and any blocking transactions. An abort includes its cause, if known.
    void Record(
        TransactionId transaction, TransactionEventKind kind, string? item = null, IReadOnlyList<TransactionId>? waitsFor = null,
        AbortCause? cause = null);
}
