namespace Cluster.Registers.Calling;

/// <summary>The result of reading a decision register.</summary>
/// <param name="IsKnown">Whether a quorum answered.</param>
/// <param name="IsCommitted">True for commit, false for abort, null if undecided or unknown.</param>
internal readonly record struct DecisionReading(bool IsKnown, bool? IsCommitted);
