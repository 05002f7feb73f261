using Cluster.Sagas;

namespace Cluster.Silo.Sagas.Protocol;

/// <summary>What is known of the attempts of a step.</summary>
/// <param name="Attempts">How many there were; 0 when that is not known.</param>
/// <param name="Last">The last of them.</param>
/// <param name="Input">
/// After which of the runs that have ended the last one was given the state, see <see cref="StepRunRecord.Number"/>; null when that is not
/// known.
/// </param>
[GenerateSerializer, Immutable, Alias("Cluster.Sagas.StepTrace")]
internal sealed record StepTrace(
    [property: Id(0)] int Attempts, [property: Id(1)] IReadOnlyList<SagaAttempt> Last, [property: Id(2)] int? Input)
{
    public static StepTrace None { get; } = new(0, [], null);

    /// <summary>Why the last attempt failed, if it did.</summary>
    public string? LastError => Last is [.., { Error: var error }] ? error : null;
}
