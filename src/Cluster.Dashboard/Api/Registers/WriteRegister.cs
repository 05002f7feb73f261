using System.Text.Json.Serialization;

namespace Cluster.Dashboard.Api;

/// <summary>A request to write a register.</summary>
/// <param name="Value">The text to write.</param>
/// <param name="TimeToLiveSeconds">The time until the value expires; null for no expiry.</param>
internal sealed record WriteRegister([property: JsonRequired] string Value, double? TimeToLiveSeconds = null)
{
    private const double MaxSeconds = 1e9;

    /// <exception cref="ArgumentException">The time to live is out of range.</exception>
    internal TimeSpan? TimeToLive => TimeToLiveSeconds switch
    {
        null => null,
        > 0 and <= MaxSeconds => TimeSpan.FromSeconds(TimeToLiveSeconds.Value),
        _ => throw new ArgumentException($"timeToLiveSeconds is {TimeToLiveSeconds}; it must be more than 0 and at most {MaxSeconds:0}."),
    };
}
