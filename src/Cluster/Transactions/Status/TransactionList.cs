namespace Cluster.Transactions;

/// <summary>The result of a search for transaction attempts.</summary>
/// <param name="Transactions">The matching attempts, newest first.</param>
/// <param name="Total">
/// The total number of matches. It exceeds the length of <paramref name="Transactions"/> if the list was cut off at the limit.
/// </param>
/// <param name="SilentSilos">The active silos that did not reply in time. Attempts that only they recorded are missing.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Transactions.TransactionList")]
public sealed record TransactionList(
    [property: Id(0)] IReadOnlyList<TransactionStatus> Transactions,
    [property: Id(1)] int Total,
    [property: Id(2)] IReadOnlyList<string> SilentSilos);
