using Cluster.Sagas;

namespace Cluster.Silo.Sagas.Protocol;

/// <summary>The durable state of a step.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Sagas.StepRecord")]
internal sealed record StepRecord
{
    /// <summary>Stored so that a silo can compare the steps with its code, and display the saga without its class.</summary>
    [Id(5)]
    public string Name { get; init; } = "";

    [Id(0)]
    public SagaStepState State { get; init; }

    /// <summary>The reason why the step was refused, was abandoned or is stuck.</summary>
    [Id(1)]
    public string? Error { get; init; }

    /// <summary>When the step or its compensation started.</summary>
    [Id(2)]
    public DateTimeOffset? StartedAt { get; init; }

    [Id(3)]
    public DateTimeOffset? EndedAt { get; init; }

    /// <summary>Whether the step needs an operator, for example because it keeps failing. Retries continue.</summary>
    [Id(4)]
    public bool IsStuck { get; init; }

    /// <summary>Stored with the pivot flag, so that the saga can be drawn without its class. Null in records of release 0.1.0.</summary>
    [Id(6)]
    public int? Stage { get; init; }

    [Id(7)]
    public bool IsPivot { get; init; }

    [Id(8)]
    public SagaStepKind Kind { get; init; }

    /// <summary>When the wait ends, or <see cref="DefinedWait.Never"/> without a timeout. Set by the write that starts the wait.</summary>
    [Id(9)]
    public DateTimeOffset? DueAt { get; init; }

    [Id(10)]
    public SagaSignal? Signal { get; init; }

    [Id(11)]
    public bool HasTimedOut { get; init; }

    /// <summary>Whether the step had a compensation when the saga started; null in records that 0.3.0 or earlier wrote.</summary>
    [Id(12)]
    public bool? CanCompensate { get; init; }

    /// <summary>Whether the wait had a function for its timeout when the saga started.</summary>
    [Id(13)]
    public bool HandlesTimeout { get; init; }

    /// <summary>The signal was stored while the saga was paused, so no silo has checked its payload.</summary>
    [Id(14)]
    public bool IsSignalUnchecked { get; init; }

    /// <summary>An unchecked signal that turned out to be unreadable. It is kept until another signal replaces it.</summary>
    [Id(15)]
    public SagaSignal? UnreadableSignal { get; init; }

    /// <summary>A signal was refused as late before the timeout was stored. The wait must time out, whatever another clock says.</summary>
    [Id(16)]
    public bool IsOverdue { get; init; }

    [Id(17)]
    public string? ChildKind { get; init; }

    [Id(18)]
    public ChildPhase Child { get; init; }

    /// <summary>Whether the child saga may have started. If so, only the child's outcome or an operator can end the step.</summary>
    public bool AwaitsChild => State == SagaStepState.Running && Child != ChildPhase.None;

    /// <summary>Whether the step has started and is waiting for its due time, its signal or its child saga.</summary>
    public bool IsAsleep => this is { State: SagaStepState.Running, Kind: not SagaStepKind.Action, Signal: null, HasTimedOut: false };
}
