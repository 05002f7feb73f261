using System.Collections.Immutable;

namespace Cluster.Dashboard.Live;

/// <summary>Recent samples of some statistics, taken while polling is active. One writer; any number of readers.</summary>
/// <param name="sample">
/// Makes a sample from the statistics, the previous ones if there are any, and the seconds between them. Returns null for no sample.
/// </param>
internal sealed class History<TStatistics, TSample>(Func<TStatistics, TStatistics?, double, TSample?> sample)
    where TStatistics : class
    where TSample : class
{
    private volatile ImmutableList<TSample> _samples = [];
    private (DateTimeOffset At, TStatistics Statistics)? _last;

    public IReadOnlyList<TSample> Samples => _samples;

    public void Add(DateTimeOffset at, TStatistics statistics)
    {
        var (before, seconds) = _last is { } last && at > last.At ? (last.Statistics, (at - last.At).TotalSeconds) : (null, 0);
        if (sample(statistics, before, seconds) is { } added)
            _samples = (_samples.Count < History.Capacity ? _samples : _samples.RemoveAt(0)).Add(added);

        _last = (at, statistics);
    }

    /// <summary>Clears the history when polling stops, because a rate across the gap would be meaningless.</summary>
    public void Restart()
    {
        _samples = [];
        _last = null;
    }
}

internal static class History
{
    /// <summary>Three minutes at a sample a second.</summary>
    public const int Capacity = 180;
}
