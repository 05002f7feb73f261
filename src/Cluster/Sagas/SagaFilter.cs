namespace Cluster.Sagas;

/// <summary>Conditions that select sagas. A property that is not set matches all of them.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Sagas.SagaFilter")]
public sealed record SagaFilter
{
    /// <summary>Gets the substring to find in the saga's ID. Case-insensitive.</summary>
    [Id(0)]
    public string? Text { get; init; }

    /// <summary>Gets the kind of saga to match.</summary>
    [Id(1)]
    public string? Kind { get; init; }

    /// <summary>Gets the state to match.</summary>
    [Id(2)]
    public SagaState? State { get; init; }

    /// <summary>Gets whether to match only sagas that need an operator's attention. See <see cref="SagaStatus.NeedsAttention"/>.</summary>
    [Id(3)]
    public bool NeedsAttention { get; init; }

    /// <summary>Gets the earliest start time to match, inclusive.</summary>
    [Id(4)]
    public DateTimeOffset? From { get; init; }

    /// <summary>Gets the latest start time to match, exclusive.</summary>
    [Id(5)]
    public DateTimeOffset? To { get; init; }

    /// <summary>Whether the filter can match sagas that have ended.</summary>
    internal bool MayHaveEnded => !NeedsAttention && State is not (SagaState.Running or SagaState.Compensating);

    internal bool Matches(SagaStatus saga) => Matches(saga.Id, saga.Kind, saga.StartedAt) && Matches(saga.State, saga.NeedsAttention);

    internal bool MatchesText(string id) => string.IsNullOrEmpty(Text) || id.Contains(Text, StringComparison.OrdinalIgnoreCase);

    internal bool Matches(string id, string kind, DateTimeOffset startedAt) =>
        MatchesText(id) && MatchesKind(kind) && MatchesStart(startedAt);

    internal bool Matches(SagaState state, bool needsAttention) => MatchesState(state) && (needsAttention || !NeedsAttention);

    private bool MatchesKind(string kind) => Kind is null || kind == Kind;

    // A comparison with null is false, so a missing bound excludes nothing.
    private bool MatchesStart(DateTimeOffset startedAt) => !(startedAt < From || startedAt >= To);

    private bool MatchesState(SagaState state) => State is null || state == State;
}
