namespace Cluster.Silo.Transactions.Protocol;

/// <summary>A snapshot of the lock waits at one activation of a participant.</summary>
/// <param name="Participant">The participant's name.</param>
/// <param name="Items">The items that have waiters.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Silo.Transactions.ParticipantWaits")]
internal sealed record ParticipantWaits([property: Id(0)] string Participant, [property: Id(1)] ContendedItem[] Items);
