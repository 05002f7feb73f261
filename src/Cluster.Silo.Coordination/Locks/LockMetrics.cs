using System.Diagnostics.Metrics;
using Cluster.Locks;

namespace Cluster.Silo.Locks;

/// <summary>The silo's instruments of the meter <c>Cluster.Locks</c>. They read the shards' own counters on collection.</summary>
internal sealed class LockMetrics : IDisposable
{
    private readonly Meter _meter;

    public LockMetrics(IMeterFactory meters, LockHost host)
    {
        _meter = meters.Create("Cluster.Locks");
        _meter.CreateObservableUpDownCounter(
            "cluster.locks.shards", () => host.Shards, "{shard}", "Lock shards that are active on this silo.");
        UpDown("cluster.locks.held", "{claim}", "Claims that hold a lock.", s => s.Held);
        UpDown("cluster.locks.waiters", "{claim}", "Claims that are waiting for a lock.", s => s.Waiting);
        Counter("cluster.locks.grants", "{claim}", "Claims granted, immediately or after waiting.", s => s.Grants);
        Counter("cluster.locks.handoffs", "{claim}", "Claims granted after waiting for a holder to release the lock.", s => s.HandOffs);
        Counter("cluster.locks.expired", "{claim}", "Held claims whose client's lease expired.", s => s.Expired);
        Counter("cluster.locks.broken", "{claim}", "Claims that were forcibly released.", s => s.Broken);

        void UpDown(string name, string unit, string description, Func<LockStatistics, long> value) =>
            _meter.CreateObservableUpDownCounter(name, () => value(host.Count()), unit, description);

        void Counter(string name, string unit, string description, Func<LockStatistics, long> value) =>
            _meter.CreateObservableCounter(name, () => value(host.Count()), unit, description);
    }

    public void Dispose() => _meter.Dispose();
}
