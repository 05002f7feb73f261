using Cluster.Registers.Protocol;

namespace Cluster.Transactions.Protocol;

/// <summary>
/// Identifies one attempt. Retries keep the transaction's start time, so it eventually becomes the oldest and wins conflicts.
/// </summary>
/// <param name="StartedAt">
/// When the first attempt began, by the coordinator's clock. Clock skew affects fairness, but never correctness.
/// </param>
/// <param name="Coordinator">The coordinator's ID, which is never reused.</param>
/// <param name="Number">The transaction's number at its coordinator.</param>
/// <param name="Attempt">1 for the first.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Transactions.TransactionId")]
internal readonly record struct TransactionId(
    [property: Id(0)] long StartedAt, [property: Id(1)] long Coordinator, [property: Id(2)] long Number, [property: Id(3)] int Attempt)
        : IComparable<TransactionId>
{
    /// <summary>
    /// Whether this attempt wins a conflict with the other. The order is total. Within one transaction the later attempt wins, because the
    /// earlier one has ended.
    /// </summary>
    public bool IsOlderThan(TransactionId other) => CompareTo(other) < 0;

    /// <summary>Orders attempts oldest first.</summary>
    public int CompareTo(TransactionId other) =>
        (StartedAt, Coordinator, Number, -Attempt).CompareTo((other.StartedAt, other.Coordinator, other.Number, -other.Attempt));

    /// <summary>The attempt's unique name: at most 60 characters from 0-9, a-f and the hyphen.</summary>
    public string Name => ToPromise().ToString();

    /// <summary>Converts the ID to the form that registers use.</summary>
    public RegisterPromise ToPromise() => new(StartedAt, Coordinator, Number, Attempt);

    public override string ToString() => $"{Coordinator}.{Number}/{Attempt}";
}
