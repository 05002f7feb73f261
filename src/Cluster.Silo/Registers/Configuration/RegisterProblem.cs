namespace Cluster.Silo.Registers.Configuration;

/// <summary>Why a silo serves no registers.</summary>
/// <param name="Reason">The cause and the remedy.</param>
/// <param name="IsLasting">
/// Whether it lasts until somebody does something about it; if not, other silos that are still to start may end it.
/// </param>
internal sealed record RegisterProblem(string Reason, bool IsLasting);
