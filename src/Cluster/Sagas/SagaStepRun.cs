namespace Cluster.Sagas;

/// <summary>The history of a saga step, its confirmation or its compensation, across all attempts.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Sagas.SagaStepRun")]
public sealed record SagaStepRun
{
    /// <summary>Gets the name of the step.</summary>
    [Id(0)]
    public required string Step { get; init; }

    /// <summary>Gets the operation: the step itself, its confirmation or its compensation.</summary>
    [Id(1)]
    public required SagaOperation Operation { get; init; }

    /// <summary>
    /// Gets the outcome, or <see cref="SagaStepState.Running"/> or <see cref="SagaStepState.Compensating"/> while the operation is in
    /// progress.
    /// </summary>
    [Id(2)]
    public required SagaStepState State { get; init; }

    /// <summary>Gets when the operation started, in UTC.</summary>
    [Id(3)]
    public required DateTimeOffset StartedAt { get; init; }

    /// <summary>Gets when the operation ended, in UTC, or null if it has not.</summary>
    [Id(4)]
    public DateTimeOffset? EndedAt { get; init; }

    /// <summary>Gets the number of attempts made by the last silo that ran the saga, or 0 if it is unknown.</summary>
    [Id(5)]
    public int Attempts { get; init; }

    /// <summary>Gets the latest attempts, at most three.</summary>
    [Id(6)]
    public IReadOnlyList<SagaAttempt> LastAttempts { get; init; } = [];

    /// <summary>Gets the saga state that the last attempt received, as JSON, or null if it is unknown.</summary>
    [Id(7)]
    public string? Input { get; init; }

    /// <summary>
    /// Gets the state members that the operation changed and their new values, as a JSON object, or <c>{}</c> if it changed none. Null if
    /// the operation has not succeeded, or if the changes are unknown.
    /// </summary>
    [Id(8)]
    public string? Output { get; init; }

    /// <summary>Gets the reason why the operation failed or is failing, or null if it succeeded.</summary>
    [Id(9)]
    public string? Error { get; init; }
}
