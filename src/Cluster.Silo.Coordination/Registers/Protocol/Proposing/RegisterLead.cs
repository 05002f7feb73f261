namespace Cluster.Silo.Registers.Protocol;

/// <summary>
/// A ballot that a quorum has promised, and the last value found or chosen under it. With these, the next change needs one round trip. If
/// another proposer has taken over since, the replicas reject that change.
/// </summary>
internal readonly record struct RegisterLead(Ballot Ballot, Versioned Known);
