using Cluster.Transactions.Protocol;

namespace Cluster.Transactions.Running;

/// <summary>The transaction that a call belongs to. Sent with the call.</summary>
/// <param name="Origin">The attempt and its owner.</param>
/// <param name="IsSnapshot">Whether the attempt reads without locks.</param>
/// <param name="IsReadOnly">Whether writes are forbidden.</param>
/// <param name="Left">The time that remained when the attempt began.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Transactions.TransactionContext")]
internal sealed record TransactionContext(
    [property: Id(0)] TransactionOrigin Origin, [property: Id(1)] bool IsSnapshot, [property: Id(2)] bool IsReadOnly, [property: Id(
        3)] TimeSpan Left)
{
    /// <summary>Whether only methods with Orleans' <c>[Transaction]</c> join, as in a transaction that Orleans' API started.</summary>
    [Id(4)]
    public bool NeedsAttribute { get; init; }

    public TransactionId Id => Origin.Id;

    /// <summary>The key of Orleans' request context.</summary>
    public const string Key = "cluster.transaction";
}
