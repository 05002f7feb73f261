using Cluster.Registers;

namespace Cluster.Cli.Json;

/// <summary>The recommended consistency levels, and the measurements of all levels.</summary>
/// <param name="Read">For reads; null when no level met the target.</param>
/// <param name="Write">For writes; null when no level met the target.</param>
/// <param name="Levels">The cheapest first.</param>
internal sealed record RegisterAdviceDocument(string? Read, string? Write, IReadOnlyList<RegisterAdviceDocument.Level> Levels)
{
    public static RegisterAdviceDocument From(ObservedAdvice advice) => new(
        advice.Read?.Kind.ToString(),
        advice.Write?.Kind.ToString(),
        [
            .. advice.Levels.Select(level => new Level(
                level.Read.ToString(), level.Write.ToString(), level.Fresh, Milliseconds(level.ReadLatency),
                Milliseconds(level.WriteLatency), level.IsMet, level.Reason)),
        ]);

    /// <summary>A failed operation counts as infinitely slow, which is written as null.</summary>
    private static double? Milliseconds(TimeSpan? latency) =>
        latency is { } time && time != TimeSpan.MaxValue ? time.TotalMilliseconds : null;

    /// <param name="Fresh">The fraction of reads within the staleness bound; null if there were too few samples.</param>
    /// <param name="ReadMilliseconds">The read latency at the target quantile; null for too few samples or for failures.</param>
    /// <param name="WriteMilliseconds">The same for writes.</param>
    internal sealed record Level(
        string Read, string Write, double? Fresh, double? ReadMilliseconds, double? WriteMilliseconds, bool IsMet, string Reason);
}
