using Cluster.Registers;

namespace Cluster.Dashboard.Api;

/// <summary>A simulated network partition. Times are in seconds from the drill's start.</summary>
/// <param name="StartedAt">When it began.</param>
/// <param name="Silos">The silos that took part.</param>
/// <param name="CutOff">One of the two sides.</param>
/// <param name="Phase">The current phase.</param>
/// <param name="ElapsedSeconds">The duration so far.</param>
/// <param name="CutSeconds">When the partition began; null until then.</param>
/// <param name="HealedSeconds">When the partition healed; null until then.</param>
/// <param name="AgreedSeconds">When all silos first read the same values after healing; null until then.</param>
/// <param name="Problem">Why the drill ended early.</param>
/// <param name="Samples">The completed operations, in order of completion.</param>
internal sealed record DrillReport(
    DateTimeOffset StartedAt,
    IReadOnlyList<string> Silos,
    IReadOnlyList<string> CutOff,
    PartitionPhase Phase,
    double ElapsedSeconds,
    double? CutSeconds,
    double? HealedSeconds,
    double? AgreedSeconds,
    string? Problem,
    IReadOnlyList<DrillReport.Sample> Samples)
{
    public static DrillReport From(PartitionDrill drill) => new(
        drill.StartedAt, drill.Silos, drill.CutOff, drill.Phase, drill.Elapsed.TotalSeconds, drill.CutAt?.TotalSeconds,
        drill.HealedAt?.TotalSeconds, drill.AgreedAt?.TotalSeconds, drill.Problem,
        [
            .. drill.Samples.Select(sample => new Sample(
                sample.At.TotalSeconds, sample.Silo, sample.Level, sample.IsRead, sample.Outcome, sample.Took.TotalSeconds, sample.Value)),
        ]);

    /// <summary>One operation of the drill.</summary>
    /// <param name="AtSeconds">When it began.</param>
    /// <param name="Silo">The silo that received it.</param>
    /// <param name="Level">The consistency level.</param>
    /// <param name="IsRead">True for a read, false for a write.</param>
    /// <param name="Outcome">The operation's outcome.</param>
    /// <param name="TookSeconds">The operation's duration.</param>
    /// <param name="Value">The value read or written.</param>
    internal sealed record Sample(
        double AtSeconds, string Silo, ConsistencyKind Level, bool IsRead, PartitionOutcome Outcome, double TookSeconds, string? Value);
}
