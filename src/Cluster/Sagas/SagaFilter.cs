namespace Cluster.Sagas;

/// <summary>Which sagas are asked for. What is left out does not matter.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Sagas.SagaFilter")]
public sealed record SagaFilter
{
    /// <summary>A part of the saga's identity, in whatever case.</summary>
    [Id(0)]
    public string? Text { get; init; }

    /// <summary>The name of its class.</summary>
    [Id(1)]
    public string? Kind { get; init; }

    /// <summary>Where it stands.</summary>
    [Id(2)]
    public SagaState? State { get; init; }

    /// <summary>Only sagas that an operator should look at, see <see cref="SagaStatus.NeedsAttention"/>.</summary>
    [Id(3)]
    public bool NeedsAttention { get; init; }

    /// <summary>Sagas that were started then or later.</summary>
    [Id(4)]
    public DateTimeOffset? From { get; init; }

    /// <summary>Sagas that were started before that.</summary>
    [Id(5)]
    public DateTimeOffset? To { get; init; }

    /// <summary>Whether it takes sagas that have ended.</summary>
    internal bool MayHaveEnded => !NeedsAttention && State is not (SagaState.Running or SagaState.Compensating);

    internal bool Takes(SagaStatus saga) => Takes(saga.Id, saga.Kind, saga.StartedAt) && Takes(saga.State, saga.NeedsAttention);

    internal bool Takes(string id, string kind, DateTimeOffset startedAt) =>
        (string.IsNullOrEmpty(Text) || id.Contains(Text, StringComparison.OrdinalIgnoreCase)) && (Kind is null || kind == Kind) && (From is null || startedAt >= From) && (To is null || startedAt < To);

    internal bool Takes(SagaState state, bool needsAttention) => (State is null || state == State) && (needsAttention || !NeedsAttention);
}
