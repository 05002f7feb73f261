namespace Cluster.Registers;

/// <summary>Register usage, latency and staleness by consistency level, measured since the silos started.</summary>
/// <param name="Levels">One entry for the reads and one for the writes of each level, if there were any.</param>
/// <param name="Owed">The number of registers with changes that are waiting to be sent to unreachable replicas.</param>
/// <param name="Spread">How long weaker writes took to reach another replica, measured between the two silos' clocks.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Registers.RegisterStatistics")]
public sealed record RegisterStatistics(
    [property: Id(0)] IReadOnlyList<RegisterUse> Levels, [property: Id(1)] int Owed, [property: Id(2)] DurationHistogram Spread)
{
    /// <summary>Gets an instance with no measurements.</summary>
    public static RegisterStatistics None { get; } = new([], 0, DurationHistogram.Empty);

    /// <summary>Returns the measurements for the reads or the writes of one level, or null if there were none.</summary>
    public RegisterUse? Of(ConsistencyKind level, bool isRead) => Levels.FirstOrDefault(use => use.Level == level && use.IsRead == isRead);

    /// <summary>Merges the measurements of several silos.</summary>
    internal static RegisterStatistics Sum(IEnumerable<RegisterStatistics> all)
    {
        var parts = all.ToList();
        return new RegisterStatistics(
            [
                .. parts.SelectMany(part => part.Levels).GroupBy(use => (use.Level, use.IsRead)).OrderBy(group => group.Key.Level)
                    .ThenByDescending(group => group.Key.IsRead)
                    .Select(group => group.Aggregate((one, other) => one with
                    {
                        Failed = one.Failed + other.Failed,
                        Latency = one.Latency + other.Latency,
                        Staleness = one.Staleness + other.Staleness,
                    })),
            ],
            parts.Sum(part => part.Owed),
            parts.Aggregate(DurationHistogram.Empty, (sum, part) => sum + part.Spread));
    }
}
