namespace Cluster.Transactions;

/// <summary>An event in the history of a transaction.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Transactions.TransactionEvent")]
public sealed record TransactionEvent
{
    /// <summary>Gets the time of the event, by the clock of the process in which it happened.</summary>
    [Id(0)]
    public required DateTimeOffset At { get; init; }

    /// <summary>Gets the kind of event.</summary>
    [Id(1)]
    public required TransactionEventKind Kind { get; init; }

    /// <summary>Gets the participant at which the event happened, or null for the coordinator.</summary>
    [Id(2)]
    public string? Participant { get; init; }

    /// <summary>Gets the silo on which the event happened, or null for a coordinator in a client.</summary>
    [Id(3)]
    public string? Silo { get; init; }

    /// <summary>Gets the item whose lock the event concerns.</summary>
    [Id(4)]
    public string? Item { get; init; }

    /// <summary>Gets the transactions that this transaction waits for.</summary>
    [Id(5)]
    public IReadOnlyList<string> WaitsFor { get; init; } = [];

    /// <summary>Gets the cause of an abort, if it is known.</summary>
    [Id(6)]
    public TransactionAbortCause? Cause { get; init; }

    /// <summary>
    /// Gets the number of declared transactions in the batch, for a <see cref="TransactionEventKind.Begun"/> event at the sequencer. Zero
    /// for other transactions.
    /// </summary>
    [Id(7)]
    public int Declared { get; init; }
}
