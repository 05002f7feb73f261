using System.Globalization;
using Cluster.Registers;

namespace Cluster.Shared;

/// <summary>Parses the consistency levels that the CLI and the HTTP API take. Each has its own way to pass a session.</summary>
internal static class LevelText
{
    /// <summary>Returns null if the text is not a valid level.</summary>
    public static ConsistencyLevel? Parse(string text) => text.ToLowerInvariant().Split(':', 2) switch
    {
        ["strong"] => ConsistencyLevel.Strong,
        ["eventual"] => ConsistencyLevel.Eventual,
        ["weak"] => ConsistencyLevel.Weak,
        ["bounded", var seconds] when Duration(seconds) is { } staleness => ConsistencyLevel.BoundedStaleness(staleness),
        ["versions", var count] when Count(count) is { } versions => ConsistencyLevel.BoundedStaleness(versions),
        ["replicas", var counts] when counts.Split('/', ',').Select(Count).ToList() is [{ } read, { } write] =>
            ConsistencyLevel.Replicas(read, write),
        _ => null,
    };

    private static TimeSpan? Duration(string text) =>
        double.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var seconds)
        && seconds < TimeSpan.MaxValue.TotalSeconds
            ? TimeSpan.FromSeconds(seconds)
            : null;

    private static int? Count(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var count) && count > 0 ? count : null;
}
