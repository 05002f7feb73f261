using Cluster.Registers;

namespace Cluster.Dashboard.Live;

/// <summary>Register usage between two readings.</summary>
/// <param name="At">The time of the second reading.</param>
/// <param name="Levels">The reads and writes in the interval, by consistency level.</param>
/// <param name="Seconds">The length of the interval.</param>
public sealed record RegisterSample(DateTimeOffset At, IReadOnlyList<RegisterUse> Levels, double Seconds)
{
    public RegisterUse? Of(ConsistencyKind level, bool isRead) => Levels.FirstOrDefault(use => use.Level == level && use.IsRead == isRead);
}
