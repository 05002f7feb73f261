using Cluster.Transactions.Protocol;

namespace Cluster.Silo.Locks.Deadlocks;

/// <summary>
/// Identifies a node of the wait-for graph: a sequential flow of control that holds and waits for resources. It is a lock owner, a
/// transaction attempt, or a claim that belongs to neither.
/// </summary>
internal readonly record struct FlowId(Guid Session, long Owner, long Claim, TransactionId Transaction)
{
    public static FlowId OfOwner(Guid session, long owner) => new(session, owner, 0, default);

    public static FlowId OfClaim(Guid session, long claim) => new(session, 0, claim, default);

    public static FlowId Of(TransactionId transaction) => new(Guid.Empty, 0, 0, transaction);
}
