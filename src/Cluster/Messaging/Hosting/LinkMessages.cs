namespace Cluster.Messaging.Hosting;

/// <summary>The kinds of messages on links. A number never changes its meaning.</summary>
internal enum LinkKind : byte
{
    ReplicaRequests = 16,
    RegisterOperations = 17,
    RegisterOutcomes = 18,
    LockRequests = 19,
    ParticipantRequests = 20,
    ParticipantAnswers = 21,
    GrainCalls = 22,
    StreamMessages = 23,
}

/// <summary>Describes how to open a link to a silo.</summary>
/// <param name="Endpoint">The silo's address and port.</param>
/// <param name="Key">A secret that opens a link. Only a process that can call grains learns it.</param>
/// <param name="IsEncrypted">Whether a link begins with a TLS handshake.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Messaging.LinkOffer")]
internal sealed record LinkOffer([property: Id(0)] string Endpoint, [property: Id(1)] string Key, [property: Id(2)] bool IsEncrypted);
