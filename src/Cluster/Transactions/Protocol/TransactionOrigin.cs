using Cluster.Locks.Protocol;

namespace Cluster.Transactions.Protocol;

/// <summary>Where an attempt runs and on whose behalf. Sent with all its operations, for deadlock detection.</summary>
/// <param name="Id">The attempt.</param>
/// <param name="Route">The route to the coordinator: the ID of a <see cref="Calling.ITransactionPeer"/>.</param>
/// <param name="Client">The display name of the coordinator's process.</param>
/// <param name="Owner">The lock owner that waits for the transaction, or null.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Transactions.TransactionOrigin")]
internal sealed record TransactionOrigin(
    [property: Id(0)] TransactionId Id, [property: Id(1)] string Route, [property: Id(2)] string Client, [property: Id(3)] OwnerId? Owner)
{
    /// <summary>
    /// Set for a transaction that is not retried. Older transactions wait for it instead of wounding it, until it has held a lock for this
    /// long or is the youngest of a deadlock.
    /// </summary>
    [Id(4)]
    public TimeSpan? LockTimeout { get; init; }

    /// <summary>Whether older transactions wait a moment before they wound this attempt. See <see cref="Running.GracePolicy"/>.</summary>
    [Id(5)]
    public bool HasGrace { get; init; }

    public override string ToString() =>
        Owner is null ? $"transaction {Id.Name} ({Client})" : $"transaction {Id.Name} of {Owner.Name} ({Client})";
}
