namespace Cluster.Locks.Protocol;

/// <summary>Asks a client to confirm the shard's view of a claim.</summary>
/// <param name="Shard">The lock's shard.</param>
/// <param name="Claim">The claim's number in its session.</param>
/// <param name="Holds">True for a holder, false for a waiter.</param>
/// <param name="UpgradeAttempt">The number of the pending upgrade attempt, or 0 if there is none.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Locks.ClaimQuestion")]
internal readonly record struct ClaimQuestion(
    [property: Id(0)] int Shard,
    [property: Id(1)] long Claim,
    [property: Id(2)] bool Holds,
    [property: Id(3)] long UpgradeAttempt);
