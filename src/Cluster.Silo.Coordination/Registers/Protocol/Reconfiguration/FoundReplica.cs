namespace Cluster.Silo.Registers.Protocol;

/// <summary>The epochs that a replica reports during configuration recovery.</summary>
/// <param name="Member">The silo, and the disk that the replica is on.</param>
/// <param name="Epoch">Requests of earlier epochs are refused.</param>
/// <param name="Complete">The last epoch that it had caught up with.</param>
internal readonly record struct FoundReplica(ReplicaMember Member, long Epoch, long Complete);
