namespace Cluster.Silo.Registers.Configuration;

/// <summary>Why a silo serves no registers.</summary>
/// <param name="Reason">The cause and the remedy.</param>
/// <param name="IsLasting">Whether an operator must intervene. If false, starting other silos may resolve the problem.</param>
internal sealed record RegisterProblem(string Reason, bool IsLasting);
