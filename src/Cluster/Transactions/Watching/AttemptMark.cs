namespace Cluster.Transactions.Watching;

/// <summary>The result of matching one silo's partial view of an attempt against a filter.</summary>
/// <param name="Name">The attempt.</param>
/// <param name="At">The time of the earliest event.</param>
/// <param name="State">The state according to this silo.</param>
/// <param name="HasText">Whether the search text was found.</param>
/// <param name="HasKind">Whether a participant of the kind was found.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Transactions.AttemptMark")]
internal readonly record struct AttemptMark(
    [property: Id(0)] string Name, [property: Id(1)] DateTimeOffset At, [property: Id(2)] TransactionState State,
    [property: Id(3)] bool HasText, [property: Id(4)] bool HasKind)
{
    public static AttemptMark Of(
        string name, IReadOnlyList<TransactionEvent> events, IEnumerable<string> participants, TransactionFilter filter)
    {
        var known = events.Select(one => one.Participant).OfType<string>().Concat(participants);
        return new AttemptMark(
            name,
            events.Min(one => one.At),
            TransactionStatus.StateOf(events),
            filter.Text is not { Length: > 0 } text
                || known.Prepend(name).Any(one => one.Contains(text, StringComparison.OrdinalIgnoreCase)),
            filter.Kind is not { } kind || known.Any(participant => TransactionStatus.KindOf(participant) == kind));
    }

    /// <summary>Merges the marks from two silos.</summary>
    public AttemptMark With(AttemptMark other) => this with
    {
        At = At < other.At ? At : other.At,
        State = Rank(State) > Rank(other.State) ? State : other.State,
        HasText = HasText || other.HasText,
        HasKind = HasKind || other.HasKind,
    };

    public bool Fits(TransactionFilter filter) => HasText && HasKind && (filter.State is null || filter.State == State);

    /// <summary>The more conclusive state wins, as in <see cref="TransactionStatus.StateOf"/>.</summary>
    private static int Rank(TransactionState state) => state switch
    {
        TransactionState.Committed => 4,
        TransactionState.Aborted => 3,
        TransactionState.Unknown => 2,
        TransactionState.Prepared => 1,
        _ => 0,
    };
}
