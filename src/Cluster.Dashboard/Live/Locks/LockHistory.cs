using System.Collections.Immutable;
using Cluster.Locks;

namespace Cluster.Dashboard.Live;

/// <summary>Recent lock usage, sampled while polling is active. One writer; any number of readers.</summary>
internal sealed class LockHistory
{
    /// <summary>Three minutes at a sample a second.</summary>
    public const int Capacity = 180;

    private volatile ImmutableList<LockSample> _samples = [];
    private (DateTimeOffset At, LockStatistics Statistics)? _last;

    public IReadOnlyList<LockSample> Samples => _samples;

    public void Add(DateTimeOffset at, LockStatistics statistics)
    {
        var seconds = _last is { } last ? (at - last.At).TotalSeconds : 0;
        var sample = new LockSample(
            at,
            Rate(statistics.Grants, _last?.Statistics.Grants, seconds),
            Rate(statistics.HandOffs, _last?.Statistics.HandOffs, seconds),
            statistics.Held,
            statistics.Waiting);
        _samples = (_samples.Count < Capacity ? _samples : _samples.RemoveAt(0)).Add(sample);
        _last = (at, statistics);
    }

    /// <summary>Clears the history when polling stops, because a rate across the gap would be meaningless.</summary>
    public void Restart()
    {
        _samples = [];
        _last = null;
    }

    /// <summary>Returns null if the total fell, which happens when a shard moves and resets its counters.</summary>
    private static double? Rate(long now, long? before, double seconds) => seconds > 0 && now >= before ? (now - before) / seconds : null;
}
