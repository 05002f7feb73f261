namespace Cluster.Silo.Locks.Deadlocks;

/// <summary>A cycle of owners and transactions that wait for each other.</summary>
/// <param name="Victim">The waiting claim to refuse.</param>
/// <param name="Cycle">A human-readable description of the cycle.</param>
internal sealed record Deadlock(ClaimEntry Victim, string Cycle);
