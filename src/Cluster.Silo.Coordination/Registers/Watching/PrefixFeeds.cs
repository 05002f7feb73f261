using System.Collections.Concurrent;
using Cluster.Registers;
using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Configuration;
using Cluster.Silo.Registers.Hosting;

namespace Cluster.Silo.Registers.Watching;

/// <summary>The prefixes that are watched on this silo. Thread-safe.</summary>
internal sealed class PrefixFeeds : IDisposable
{
    /// <summary>The maximum number of watched prefixes per durability.</summary>
    public const int MaxPrefixes = 10_000;

    /// <summary>The long-poll timeout. A watcher treats a longer silence as a lost silo.</summary>
    private static readonly TimeSpan LongPollTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Changes and unused feeds are kept for one to two of these periods.</summary>
    private static readonly TimeSpan AgingInterval = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<string, PrefixFeed> _onDisk = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, PrefixFeed> _inMemory = new(StringComparer.Ordinal);
    private readonly ReplicaStorage _storage;
    private readonly RegisterConfigurations _configurations;
    private readonly TimeProvider _time;
    private readonly ITimer _ageing;

    /// <summary>The different lengths of the prefixes: a write costs one look-up for each, however many prefixes there are.</summary>
    private volatile int[] _lengths = [];

    public PrefixFeeds(ReplicaStorage storage, RegisterConfigurations configurations, TimeProvider time)
    {
        (_storage, _configurations, _time) = (storage, configurations, time);
        _ageing = time.CreateTimer(_ => Age(), null, AgingInterval, AgingInterval);
    }

    /// <summary>Responds as soon as there are changes, or after one second.</summary>
    /// <exception cref="ClusterException">Too many prefixes are watched.</exception>
    public async Task<PrefixNews> AnswerAsync(PrefixQuestion question)
    {
        var first = question.Durability == RegisterDurability.Durable ? 0 : RegisterShards.Durable;
        var feed = FeedOf(question.Prefix, first);
        var (epochs, quorums) = await VotesAsync(first);
        if (feed.WhenChanged(question.Cursor, epochs) is { IsCompleted: false } news)
        {
            await news.WaitAsync(LongPollTimeout, _time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            (epochs, quorums) = await VotesAsync(first);
        }

        return feed.Answer(question, epochs, quorums, _time.GetUtcNow());
    }

    public void Dispose() => _ageing.Dispose();

    /// <summary>For each shard, the epoch of the active configuration if this silo's replica votes in it, and its quorum.</summary>
    private async Task<(long[] Epochs, int[] Quorums)> VotesAsync(int first)
    {
        var (epochs, quorums) = (new long[RegisterShards.Durable], new int[RegisterShards.Durable]);
        if (_configurations.Latest is not { IsDisputed: false } map)
            return (epochs, quorums);
        for (var shard = 0; shard < epochs.Length; shard++)
        {
            var (configuration, standing) = (map.Shards[first + shard], await _storage.Replicas.GetEpochsAsync(first + shard));
            if (configuration.IsActive && standing.Epoch == configuration.Epoch && standing.Complete == configuration.Epoch)
                (epochs[shard], quorums[shard]) = (configuration.Epoch, configuration.Quorum);
        }

        return (epochs, quorums);
    }

    private PrefixFeed FeedOf(string prefix, int first)
    {
        lock (_gate)
        {
            var feeds = FeedsOf(first);
            if (feeds.TryGetValue(prefix, out var known))
                return known;
            if (feeds.Count >= MaxPrefixes)
                throw new ClusterException($"A silo serves watches of at most {MaxPrefixes} prefixes. Watch fewer, shorter ones.");
            var replicas = _storage.Replicas;
            replicas.Touched ??= Touch;
            _lengths = [.. _lengths.Union([prefix.Length])];
            return feeds[prefix] = new PrefixFeed(
                Guid.NewGuid(),
                shard => replicas.Names(first + shard, prefix),
                name => replicas.Peek(first + RegisterShards.Of(name), name));
        }
    }

    private void Touch(int shard, string name)
    {
        foreach (var length in _lengths)
        {
            if (length <= name.Length
                && FeedsOf(shard).GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(name.AsSpan(0, length), out var feed)
                && !ReservedNames.Has(name))
            {
                feed.Touch(name);
            }
        }
    }

    private void Age()
    {
        lock (_gate)
        {
            foreach (var feeds in new[] { _onDisk, _inMemory })
            {
                foreach (var idle in feeds.Where(feed => !feed.Value.Age()))
                    feeds.TryRemove(idle);
            }

            _lengths = [.. _onDisk.Keys.Concat(_inMemory.Keys).Select(prefix => prefix.Length).Distinct()];
        }
    }

    private ConcurrentDictionary<string, PrefixFeed> FeedsOf(int shard) => RegisterShards.IsInMemory(shard) ? _inMemory : _onDisk;
}
