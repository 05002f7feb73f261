namespace Cluster.Transactions;

/// <summary>Conditions that select transaction attempts. A property that is not set matches all of them.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Transactions.TransactionFilter")]
public sealed record TransactionFilter
{
    /// <summary>Gets the substring to find in the name of the attempt or of a participant. Case-insensitive.</summary>
    [Id(0)]
    public string? Text { get; init; }

    /// <summary>Gets the kind of participant that the transaction must have.</summary>
    [Id(1)]
    public TransactionParticipantKind? Kind { get; init; }

    /// <summary>Gets the state to match.</summary>
    [Id(2)]
    public TransactionState? State { get; init; }

    /// <summary>Gets the earliest start time of the first attempt to match, inclusive.</summary>
    [Id(3)]
    public DateTimeOffset? From { get; init; }

    /// <summary>Gets the latest start time of the first attempt to match, exclusive.</summary>
    [Id(4)]
    public DateTimeOffset? To { get; init; }
}
