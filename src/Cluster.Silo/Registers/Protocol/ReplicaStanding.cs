namespace Cluster.Silo.Registers.Protocol;

/// <summary>Which configuration a replica serves.</summary>
/// <param name="Epoch">Requests of earlier epochs are refused; 0 when the replica never was a member.</param>
/// <param name="Complete">The last epoch that it had caught up with; 0 while it is in doubt.</param>
/// <param name="Doubted">While it is in doubt, the last epoch that it had caught up with by its disk.</param>
/// <param name="Outdated">While it is in doubt, the epoch that a configuration has to exceed for it to vote again.</param>
internal readonly record struct ReplicaStanding(long Epoch, long Complete, long Doubted = 0, long Outdated = 0);
