using Cluster.Transactions.Protocol;

namespace Cluster.Silo.Transactions.Protocol;

/// <summary>A session that holds or waits for the lock of a contended item.</summary>
/// <param name="Transaction">The session's transaction.</param>
/// <param name="Session">The session ID, which is never reused.</param>
/// <param name="Operation">The number of the waiting operation, or 0 for a holder.</param>
/// <param name="Exclusive">Whether the held or requested lock is exclusive.</param>
/// <param name="Age">How long the session has waited.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Silo.Transactions.ItemContender")]
internal sealed record ItemContender(
    [property: Id(0)] TransactionOrigin Transaction,
    [property: Id(1)] SessionId Session,
    [property: Id(2)] int Operation,
    [property: Id(3)] bool Exclusive,
    [property: Id(4)] TimeSpan Age);
