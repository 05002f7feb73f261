namespace Cluster.Silo.Registers.Repair;

/// <summary>A register whose state must be resent to a replica, and the newest change that the replica missed.</summary>
internal readonly record struct Hint(string Register, long Change);
