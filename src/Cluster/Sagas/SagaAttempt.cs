namespace Cluster.Sagas;

/// <summary>One attempt of a step or its compensation.</summary>
/// <param name="Number">The number of the attempt, starting at 1. Numbering restarts when another silo takes over.</param>
/// <param name="StartedAt">When the attempt started, in UTC.</param>
/// <param name="EndedAt">When the attempt ended, in UTC, or null while it is running.</param>
/// <param name="Error">The reason why the attempt failed, or null.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Sagas.SagaAttempt")]
public sealed record SagaAttempt(
    [property: Id(0)] int Number, [property: Id(1)] DateTimeOffset StartedAt, [property: Id(2)] DateTimeOffset? EndedAt, [property: Id(
        3)] string? Error);
