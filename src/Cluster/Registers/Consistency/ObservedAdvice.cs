namespace Cluster.Registers;

/// <summary>The cheapest consistency levels that met a target, according to measurements.</summary>
/// <param name="Read">The level for reads, or null if no level met the target.</param>
/// <param name="Write">The level for writes, or null if no level met the target.</param>
/// <param name="Levels">All pairs of levels that were considered, cheapest first, with their measurements.</param>
public sealed record ObservedAdvice(ConsistencyLevel? Read, ConsistencyLevel? Write, IReadOnlyList<ObservedLevel> Levels)
{
    /// <summary>Gets whether any level met the target.</summary>
    public bool IsMet => Read is not null;
}
