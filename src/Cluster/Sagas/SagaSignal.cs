namespace Cluster.Sagas;

/// <summary>A signal that a saga has accepted.</summary>
/// <param name="Name">The name of the signal, which is also the name of the step that waits for it.</param>
/// <param name="Payload">The payload as JSON. For a signal without a payload, the string <c>null</c>.</param>
/// <param name="By">The sender, as named by the caller.</param>
/// <param name="At">When the saga accepted the signal, in UTC.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Sagas.SagaSignal")]
public sealed record SagaSignal(
    [property: Id(0)] string Name, [property: Id(1)] string Payload, [property: Id(2)] string By, [property: Id(3)] DateTimeOffset At)
{
    /// <summary>The base classes of the sender's payload, which its JSON does not show. Null if it has none.</summary>
    [Id(4)]
    internal string? BaseTypes { get; init; }
}
