using Cluster.Sagas;
using Cluster.Silo.Messaging;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Sagas.Hosting;

/// <summary>
/// Sends the index entries of this silo's sagas to their shards, in batches, so that no saga waits for the index. If the silo dies first,
/// <see cref="UnlistedSagas"/> finds them. Thread-safe.
/// </summary>
internal sealed class SagaLister(IGrainFactory grains, IHostApplicationLifetime lifetime, TimeProvider time, ILogger<SagaGrain> logger)
{
    /// <summary>A saga that ends within this time has only one entry. A search does not wait for it, but flushes the entries.</summary>
    private static readonly TimeSpan Delay = TimeSpan.FromSeconds(3);

    private readonly Batch[] _batches = [.. Enumerable.Range(0, SagaShards.Count).Select(_ => new Batch())];

    /// <summary>Replaces the saga's waiting entry.</summary>
    public void Add(SagaEntry entry)
    {
        var shard = SagaShards.Of(entry.Id);
        var batch = _batches[shard];
        lock (batch.Entries)
        {
            batch.Entries[entry.Id] = entry;
            batch.Sending ??= Task.Run(() => SendAsync(shard));
        }
    }

    /// <summary>Whether the shard of a saga has not taken its last batch. It may be full.</summary>
    public bool IsBehind(string sagaId) => _batches[SagaShards.Of(sagaId)].HasFailed;

    /// <summary>Sends all waiting entries now. Those that a shard does not take are sent again later.</summary>
    public Task FlushAsync() => Task.WhenAll(Enumerable.Range(0, SagaShards.Count).Select(TryFlushAsync));

    /// <summary>Returns whether the shard has all entries that were added before this call.</summary>
    public async Task<bool> TryFlushAsync(int shard)
    {
        var batch = _batches[shard];
        using var turn = await SemaphoreTurn.TakeAsync(batch.Turn);
        SagaEntry[] entries;
        lock (batch.Entries)
            entries = [.. batch.Entries.Values];

        try
        {
            if (entries.Length > 0)
                await grains.GetGrain<ISagaShardGrain>(shard).RecordAsync(entries, CancellationToken.None);
        }
        catch (Exception e)
        {
            // The shard may be moving or full, or its registers may have no quorum.
            if (!lifetime.ApplicationStopping.IsCancellationRequested)
                logger.IndexFailed(e, shard);

            batch.HasFailed = true;
            return false;
        }

        lock (batch.Entries)
            Array.ForEach(Array.FindAll(entries, entry => batch.Entries[entry.Id] == entry), entry => batch.Entries.Remove(entry.Id));

        batch.HasFailed = false;
        return true;
    }

    private async Task SendAsync(int shard)
    {
        var batch = _batches[shard];
        while (true)
        {
            await Task.Delay(Delay, time, lifetime.ApplicationStopped);
            await TryFlushAsync(shard);
            lock (batch.Entries)
            {
                if (batch.Entries.Count == 0)
                {
                    batch.Sending = null;
                    return;
                }
            }
        }
    }

    private sealed class Batch
    {
        public Dictionary<string, SagaEntry> Entries { get; } = new(StringComparer.Ordinal);

        /// <summary>One batch is in flight at a time, so that a saga's entries arrive in order.</summary>
        public SemaphoreSlim Turn { get; } = new(1);

        public Task? Sending { get; set; }

        public bool HasFailed { get; set; }
    }
}
