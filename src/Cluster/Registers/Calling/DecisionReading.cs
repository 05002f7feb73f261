namespace Cluster.Registers.Calling;

/// <summary>The result of reading a decision register.</summary>
/// <param name="IsKnown">Whether a quorum answered.</param>
/// <param name="IsKept">True for commit, false for abort, null if undecided or unknown.</param>
internal readonly record struct DecisionReading(bool IsKnown, bool? IsKept);
