using Cluster.Transactions.Protocol;

namespace Cluster.Locks.Protocol;

/// <summary>A holder or waiter of a contended lock.</summary>
/// <param name="Session">The client process.</param>
/// <param name="Claim">The claim's number, unique within its session.</param>
/// <param name="Route">The client's address.</param>
/// <param name="Client">The client's display name.</param>
/// <param name="Owner">The lock owner's number within the session, or 0 if there is none.</param>
/// <param name="OwnerName">The owner's display name.</param>
/// <param name="Mode">The held or requested mode.</param>
/// <param name="Permits">The number of semaphore permits, or 1 for a lock.</param>
/// <param name="Limit">The semaphore's total number of permits, or 1 for a lock.</param>
/// <param name="UpgradeAttempt">The number of the upgrade attempt for an upgrading waiter; otherwise 0.</param>
/// <param name="Age">How long the claim has waited or held.</param>
/// <param name="Transaction">The transaction that requested the lock, if any.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Locks.Contender")]
internal sealed record Contender(
    [property: Id(0)] Guid Session,
    [property: Id(1)] long Claim,
    [property: Id(2)] string Route,
    [property: Id(3)] string Client,
    [property: Id(4)] long Owner,
    [property: Id(5)] string? OwnerName,
    [property: Id(6)] LockMode Mode,
    [property: Id(7)] int Permits,
    [property: Id(8)] int Limit,
    [property: Id(9)] long UpgradeAttempt,
    [property: Id(10)] TimeSpan Age,
    [property: Id(11)] TransactionOrigin? Transaction = null)
{
    public bool IsUpgrade => UpgradeAttempt != 0;

    /// <summary>Whether the owner was created inside the transaction, as opposed to having started it.</summary>
    public bool IsOwnerWithin => Owner != 0 && Transaction is { Owner: var outer } && (Session, Owner) != (outer?.Session, outer?.Number);

    public override string ToString() => Transaction is null ? Owner == 0 ? $"a caller ({Client})" : $"{OwnerName} ({Client})"
        : IsOwnerWithin ? $"{OwnerName} ({Client}) in {Transaction}"
        : Transaction.ToString();
}
