namespace Cluster.Sagas;

/// <summary>A signal that a saga has accepted.</summary>
/// <param name="Name">Its name, which is also the name of the step that waits for it.</param>
/// <param name="Payload">Its payload as JSON; the text <c>null</c> for a signal without one.</param>
/// <param name="By">Who sent it, as the caller said.</param>
/// <param name="At">When the saga accepted it (UTC).</param>
[GenerateSerializer, Immutable, Alias("Cluster.Sagas.SagaSignal")]
public sealed record SagaSignal(
    [property: Id(0)] string Name, [property: Id(1)] string Payload, [property: Id(2)] string By, [property: Id(3)] DateTimeOffset At);
