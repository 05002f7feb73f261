using Cluster.Sagas;

namespace Cluster.Silo.Sagas.Protocol;

/// <summary>A summary of a step's attempts.</summary>
/// <param name="Attempts">The number of attempts, or 0 if unknown.</param>
/// <param name="Last">The most recent attempts.</param>
/// <param name="Input">
/// The <see cref="StepRunRecord.Number"/> of the run that produced the last attempt's input state, or null if unknown.
/// </param>
[GenerateSerializer, Immutable, Alias("Cluster.Sagas.StepTrace")]
internal sealed record StepTrace(
    [property: Id(0)] int Attempts, [property: Id(1)] IReadOnlyList<SagaAttempt> Last, [property: Id(2)] int? Input)
{
    public static StepTrace None { get; } = new(0, [], null);

    /// <summary>Why the last attempt failed, if it did.</summary>
    public string? LastError => Last is [.., { Error: var error }] ? error : null;
}
