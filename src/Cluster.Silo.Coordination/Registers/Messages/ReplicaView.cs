using Cluster.Registers;

namespace Cluster.Silo.Registers.Messages;

/// <summary>One replica's view of a register. Ages are measured when the message is created.</summary>
/// <param name="Version">The version that weaker reads return.</param>
/// <param name="StrongVersion">The newest decided strong version.</param>
/// <param name="Exists">Whether there is a value.</param>
/// <param name="Bytes">The size of the value.</param>
/// <param name="Digest">The same for replicas that agree.</param>
/// <param name="Since">The time since the last change; null if that was before the silo started.</param>
/// <param name="Staleness">See <see cref="RegisterReplicaStatus.Staleness"/>.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Registers.ReplicaView")]
internal readonly record struct ReplicaView(
    [property: Id(0)] RegisterVersion Version,
    [property: Id(1)] RegisterVersion StrongVersion,
    [property: Id(2)] bool Exists,
    [property: Id(3)] int Bytes,
    [property: Id(4)] ulong Digest,
    [property: Id(5)] TimeSpan? Since,
    [property: Id(6)] TimeSpan? Staleness)
{
    /// <summary>The version of the newest strong change here, decided or only accepted, if it is a deletion.</summary>
    [Id(30)]
    public RegisterVersion? Deletion { get; init; }

    [Id(31)]
    public DateTimeOffset? ExpiresAt { get; init; }
}
