namespace Cluster.Locks;

/// <summary>The leader of an election.</summary>
/// <param name="Candidate">The name under which the leader campaigned.</param>
/// <param name="Client">The leader's machine name and process ID.</param>
/// <param name="Term">The leader's fencing token, which is greater than that of every earlier leader.</param>
public sealed record Leader(string Candidate, string Client, long Term);
