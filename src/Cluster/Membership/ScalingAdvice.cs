namespace Cluster.Membership;

/// <summary>The recommended number of silos for the current load.</summary>
/// <param name="WantedSilos">
/// The number of silos to run. It is never below the number of register replicas. It is one more than the current number when the silos are
/// overloaded, and one fewer when that would have been enough for ten minutes.
/// </param>
/// <param name="ActiveSilos">The number of silos that are currently active.</param>
/// <param name="Reason">A one-sentence explanation of the recommendation.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Membership.ScalingAdvice")]
internal sealed record ScalingAdvice(
    [property: Id(0)] int WantedSilos,
    [property: Id(1)] int ActiveSilos,
    [property: Id(2)] string Reason);
