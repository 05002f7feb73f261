namespace Cluster.Transactions;

/// <summary>The status of one transaction attempt, as seen by its coordinator and participants.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Transactions.TransactionStatus")]
public sealed record TransactionStatus
{
    /// <summary>Gets the name of the attempt. See <see cref="ClusterTransaction.Name"/>.</summary>
    [Id(0)]
    public required string Name { get; init; }

    /// <summary>Gets the number of the attempt within its transaction, starting at 1.</summary>
    [Id(1)]
    public required int Attempt { get; init; }

    /// <summary>Gets the state of the attempt.</summary>
    [Id(2)]
    public required TransactionState State { get; init; }

    /// <summary>Gets when the first attempt began, by the coordinator's clock.</summary>
    [Id(3)]
    public required DateTimeOffset StartedAt { get; init; }

    /// <summary>Gets the cause of an abort, if it is known.</summary>
    [Id(4)]
    public TransactionAbortCause? Cause { get; init; }

    /// <summary>
    /// Gets the participants, ordered by name. Grains appear by ID, registers as <c>register NAME</c>, locks as <c>lock NAME</c>, and
    /// databases and custom participants by name. Participants other than grains appear only after the attempt has ended.
    /// </summary>
    [Id(5)]
    public IReadOnlyList<string> Participants { get; init; } = [];

    /// <summary>
    /// Gets the events, at most the first 64 from each silo. They are ordered by the clocks of the processes that recorded them, which may
    /// differ slightly.
    /// </summary>
    [Id(6)]
    public IReadOnlyList<TransactionEvent> Events { get; init; } = [];

    /// <summary>Gets whether the outcome is final.</summary>
    public bool IsDecided => State is TransactionState.Committed or TransactionState.Aborted;

    /// <summary>Merges several silos' views of one attempt.</summary>
    internal static TransactionStatus Merge(IEnumerable<TransactionStatus> seen)
    {
        var parts = seen.ToList();
        if (parts.Count == 1)
            return parts[0];
        TransactionEvent[] events = [.. parts.SelectMany(part => part.Events).OrderBy(one => one.At)];
        return Of(parts[0].Name, parts[0].Attempt, parts[0].StartedAt, events, parts.SelectMany(part => part.Participants));
    }

    /// <summary>Derives a status from events.</summary>
    internal static TransactionStatus Of(
        string name, int attempt, DateTimeOffset startedAt, IReadOnlyList<TransactionEvent> events, IEnumerable<string> participants)
    {
        var state = StateOf(events);
        return new TransactionStatus
        {
            Name = name,
            Attempt = attempt,
            StartedAt = startedAt,
            State = state,
            // Prefer the coordinator's cause, because abort requests to participants do not include one.
            Cause = state == TransactionState.Aborted
                ? events.Where(one => one.Cause is not null).MinBy(one => one.Participant is not null)?.Cause
                : null,
            Participants =
            [
                .. events.Select(one => one.Participant).OfType<string>().Concat(participants).Distinct(StringComparer.Ordinal)
                    .Order(StringComparer.Ordinal),
            ],
            Events = events,
        };
    }

    /// <summary>Determines the kind of a participant from its name.</summary>
    public static TransactionParticipantKind KindOf(string participant)
    {
        ArgumentNullException.ThrowIfNull(participant);
        return participant.StartsWith("register ", StringComparison.Ordinal) ? TransactionParticipantKind.Register
            : participant.StartsWith("lock ", StringComparison.Ordinal) ? TransactionParticipantKind.Lock
            : participant.Contains('/', StringComparison.Ordinal) ? TransactionParticipantKind.Grain
            : TransactionParticipantKind.Other;
    }

    internal static TransactionState StateOf(IReadOnlyList<TransactionEvent> events)
    {
        bool Has(TransactionEventKind kind) => events.Any(one => one.Kind == kind);

        // Any participant's commit proves the decision. A participant that reports a lost session as aborted never prepared it.
        return Has(TransactionEventKind.Committed) ? TransactionState.Committed
            : Has(TransactionEventKind.Aborted) ? TransactionState.Aborted
            : Has(TransactionEventKind.Unknown) ? TransactionState.Unknown
            : Has(TransactionEventKind.Prepared) ? TransactionState.Prepared
            : TransactionState.Active;
    }
}
