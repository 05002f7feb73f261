using Cluster.Registers;

namespace Cluster.Dashboard.Live;

/// <summary>Register usage between two readings.</summary>
/// <param name="Levels">The reads and writes in the interval, by consistency level.</param>
/// <param name="Seconds">The length of the interval.</param>
public sealed record RegisterSample(IReadOnlyList<RegisterUse> Levels, double Seconds)
{
    public RegisterUse? Of(ConsistencyKind level, bool isRead) => Levels.FirstOrDefault(use => use.Level == level && use.IsRead == isRead);

    internal static RegisterSample? Between(RegisterStatistics now, RegisterStatistics? before, double seconds) => before is null
        ? null
        : new([.. now.Levels.Select(use => before.Of(use.Level, use.IsRead) is { } earlier ? use.Since(earlier) : use)], seconds);
}
