using Cluster.Sagas;

namespace Cluster.Silo.Sagas.Protocol;

/// <summary>The history entry of a finished step or compensation. It is for display only and never affects the saga.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Sagas.StepRunRecord")]
internal sealed record StepRunRecord
{
    /// <summary>The run's position in order of completion, starting at 1.</summary>
    [Id(0)]
    public required int Number { get; init; }

    [Id(1)]
    public required int Step { get; init; }

    [Id(2)]
    public required bool IsCompensation { get; init; }

    [Id(3)]
    public required SagaStepState End { get; init; }

    [Id(4)]
    public required DateTimeOffset StartedAt { get; init; }

    [Id(5)]
    public required DateTimeOffset EndedAt { get; init; }

    [Id(6)]
    public StepTrace Trace { get; init; } = StepTrace.None;

    /// <summary>The change to the user's state, or null if there was none or it was lost.</summary>
    [Id(7)]
    public StateDelta? Change { get; init; }

    /// <summary>Whether the run changed the state, but the delta is not stored.</summary>
    [Id(8)]
    public bool HasLostChange { get; init; }

    /// <summary>The reason for the failure, if it differs from the last attempt's error.</summary>
    [Id(9)]
    public string? Error { get; init; }
}
