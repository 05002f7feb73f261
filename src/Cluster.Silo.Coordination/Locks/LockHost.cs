using System.Diagnostics.Metrics;
using Cluster.Locks;
using Cluster.Locks.Protocol;
using Cluster.Messaging.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Cluster.Silo.Locks;

/// <summary>The shards that are active on this silo. The grain of any of them accepts message batches for all of them.</summary>
internal sealed class LockHost : IDisposable
{
    private readonly HostedShard?[] _shards = new HostedShard?[LockShards.Count];
    private readonly Lock _gate = new();
    private readonly LockMetrics _metrics;
    private readonly long _began;
    private readonly Guid _id = Guid.NewGuid();
    private LockStatistics _past = LockStatistics.None;
    private bool _isStopped;

    public LockHost(
        IOptions<ClusterLocksOptions> options, TimeProvider time, IGrainFactory grains, Links links, IMeterFactory meters,
        ILogger<LockHost> logger)
    {
        Times = new LockTimes { Lease = options.Value.Lease, Authority = options.Value.Authority };
        Time = LeaseClock.For(time);
        Grains = grains;
        Logger = logger;
        _began = Time.GetTimestamp();
        _metrics = new LockMetrics(meters, this);
        links.Handle<LockBatch, LockBatchReply>(LinkKind.LockRequests, (_, batch) => Task.FromResult(Exchange(batch)));
    }

    public LockTimes Times { get; }

    public TimeProvider Time { get; }

    public IGrainFactory Grains { get; }

    public ILogger Logger { get; }

    /// <summary>
    /// The silo's monotonic clock. It advances during a suspension, so a resumed silo must check storage before it grants again.
    /// </summary>
    public TimeSpan Now => Time.GetElapsedTime(_began);

    /// <summary>How many shards are active here.</summary>
    public int Shards => _shards.Count(shard => shard is not null);

    public bool Has(int index) => Volatile.Read(ref _shards[index]) is not null;

    public void Add(int index, HostedShard shard)
    {
        lock (_gate)
        {
            Volatile.Write(ref _shards[index], shard);

            // The shard finished activating after the silo stopped.
            if (_isStopped)
                shard.Abort();
        }
    }

    public void Remove(int index, HostedShard shard)
    {
        lock (_gate)
        {
            if (Interlocked.CompareExchange(ref _shards[index], null, shard) == shard)
                _past += shard.Count() with { Held = 0, Waiting = 0 };
        }
    }

    /// <summary>Sums the statistics of the active shards and the cumulative counters of this silo's former shards.</summary>
    public LockStatistics Count()
    {
        lock (_gate)
            return _shards.OfType<HostedShard>().Aggregate(_past, (sum, shard) => sum + shard.Count());
    }

    public LockBatchReply Exchange(LockBatch batch)
    {
        var outbox = new LockOutbox(batch.Requests is [var first, ..] ? first.Route : null);
        List<int>? elsewhere = null;
        foreach (var request in batch.Requests)
        {
            if ((uint)request.Shard >= LockShards.Count)
            {
                throw new ArgumentOutOfRangeException(
                    nameof(batch), request.Shard, $"Shards are numbered from 0 to {LockShards.Count - 1}.");
            }
            if (Volatile.Read(ref _shards[request.Shard])?.Receive(request, outbox) != true)
                (elsewhere ??= []).Add(request.Shard);
        }

        outbox.Send(Grains);
        return new LockBatchReply(_id, outbox.Answers(), elsewhere is null ? [] : [.. elsewhere]);
    }

    /// <summary>Stops all shards that have not been handed over.</summary>
    public void AbortShards()
    {
        lock (_gate)
        {
            _isStopped = true;
            foreach (var shard in _shards)
                shard?.Abort();
        }
    }

    /// <summary>Also stops the shards, in case the silo's shutdown was aborted before it did so.</summary>
    public void Dispose()
    {
        AbortShards();
        _metrics.Dispose();
    }
}
