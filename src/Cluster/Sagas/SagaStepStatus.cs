namespace Cluster.Sagas;

/// <summary>The status of a saga step at one moment.</summary>
/// <param name="Name">The name of the step.</param>
/// <param name="Stage">The stage, starting at 0. Stages run in sequence, and the steps of one stage run in parallel.</param>
/// <param name="State">The current state of the step.</param>
/// <param name="Error">The reason why the last attempt failed, or null.</param>
/// <param name="Attempts">The number of attempts of the step or its compensation by the silo that currently runs the saga.</param>
/// <param name="StartedAt">When the step or its compensation started, in UTC, or null.</param>
/// <param name="EndedAt">When the step or its compensation ended, in UTC, or null.</param>
/// <param name="NextAttemptAt">When the next attempt is due, in UTC. Null while an attempt is running, or if none will follow.</param>
/// <param name="IsStuck">
/// Whether the step has failed several times, so that it needs an operator's attention. Retries continue.
/// </param>
/// <param name="CanCompensate">Whether the step has a compensation.</param>
/// <param name="IsPivot">Whether the step is the pivot, after which the saga can only go forward.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Sagas.SagaStepStatus")]
public sealed record SagaStepStatus(
    [property: Id(0)] string Name,
    [property: Id(1)] int Stage,
    [property: Id(2)] SagaStepState State,
    [property: Id(3)] string? Error,
    [property: Id(4)] int Attempts,
    [property: Id(5)] DateTimeOffset? StartedAt,
    [property: Id(6)] DateTimeOffset? EndedAt,
    [property: Id(7)] DateTimeOffset? NextAttemptAt,
    [property: Id(8)] bool IsStuck,
    [property: Id(9)] bool CanCompensate,
    [property: Id(10)] bool IsPivot)
{
    /// <summary>Gets whether the step runs code, or waits for a due time, a signal or a child saga.</summary>
    [Id(11)]
    public SagaStepKind Kind { get; init; }

    /// <summary>
    /// Gets when a delay ends or a wait for a signal times out, in UTC. Null before the step begins, and for a wait without a timeout.
    /// </summary>
    [Id(12)]
    public DateTimeOffset? DueAt { get; init; }

    /// <summary>Gets the signal accepted for this step, even if the step has not begun. Null if there is none.</summary>
    [Id(13)]
    public SagaSignal? Signal { get; init; }

    /// <summary>Gets whether the wait timed out before the signal arrived.</summary>
    [Id(14)]
    public bool HasTimedOut { get; init; }

    /// <summary>
    /// Gets a JSON template for the signal's payload. Null if the step takes no payload, or if the silo does not have the saga's code.
    /// </summary>
    [Id(15)]
    public string? PayloadExample { get; init; }

    /// <summary>Gets the ID of the step's child saga. Null for other kinds of steps, and until the child has started.</summary>
    [Id(16)]
    public string? ChildId { get; init; }
}
