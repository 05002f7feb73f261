using System.Collections.Immutable;
using Cluster.Registers;
using Cluster.Transactions;

namespace Cluster.Dashboard.Live;

/// <summary>Recent transaction statistics, sampled while polling is active. One writer; any number of readers.</summary>
internal sealed class TransactionHistory
{
    /// <summary>Three minutes at a sample a second.</summary>
    public const int Capacity = 180;

    private volatile ImmutableList<TransactionSample> _samples = [];
    private (DateTimeOffset At, TransactionStatistics Statistics)? _last;

    public IReadOnlyList<TransactionSample> Samples => _samples;

    public void Add(DateTimeOffset at, TransactionStatistics statistics)
    {
        if (_last is { } last && at > last.At)
        {
            // The totals fall when a silo leaves with its counters, so that interval's rates are unknown.
            var seconds = (at - last.At).TotalSeconds;
            var isAcknowledged = statistics.Committed >= last.Statistics.Committed && statistics.AllAborted >= last.Statistics.AllAborted;
            var sample = new TransactionSample(
                at,
                isAcknowledged ? (statistics.Committed - last.Statistics.Committed) / seconds : null,
                isAcknowledged ? (statistics.AllAborted - last.Statistics.AllAborted) / seconds : null,
                isAcknowledged ? statistics.Latency.Since(last.Statistics.Latency) : DurationHistogram.Empty);
            _samples = (_samples.Count < Capacity ? _samples : _samples.RemoveAt(0)).Add(sample);
        }

        _last = (at, statistics);
    }

    /// <summary>Clears the history when polling stops.</summary>
    public void Restart()
    {
        _samples = [];
        _last = null;
    }
}
