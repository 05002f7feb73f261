using System.Collections.Concurrent;
using Cluster.Messaging.Hosting;
using Cluster.Registers.Protocol;
using Cluster.Silo.Compute;
using Cluster.Silo.Registers.Hosting;
using Cluster.Silo.Registers.Protocol;
using Cluster.Silo.Tables;

namespace Cluster.Silo.Backup;

/// <summary>
/// This silo's part of a <see cref="ClusterCut"/>: copies of its durable replicas, and a hold on their responses. Both are leased, so they
/// expire if the coordinator crashes. Thread-safe.
/// </summary>
internal sealed class FrozenReplicas(
    ILocalSiloDetails local, ReplicaStorage storage, ConvergentReplicas convergent, DeltaTables tables, MessageLimit limit,
    MemoryWatch memory, TimeProvider time)
{
    /// <summary>How long responses are held unless the coordinator renews the hold.</summary>
    public static readonly TimeSpan HoldFor = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan KeepFor = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<Guid, Cut> _cuts = new();

    public async Task<BackupHostStatus> DescribeAsync()
    {
        var voting = await Task.WhenAll(Enumerable.Range(0, RegisterShards.Durable).Select(VotingAsync));
        return new BackupHostStatus(new ReplicaMember(local.Name, storage.Replicas.Incarnation), storage.Map.Latest?.ToString(), voting);
    }

    /// <summary>Withholds the replicas' responses and copies their states.</summary>
    public async Task<BackupHostStatus> FreezeAsync(Guid id)
    {
        var cut = new Cut(time.CreateTimer(_ => Release(id, isUnbroken: false), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan),
            time.CreateTimer(_ => Drop(id), null, KeepFor, Timeout.InfiniteTimeSpan),
            memory.Watch("backup", "It keeps the registers that are overwritten while it runs. Write it to a faster place"));
        lock (_gate)
        {
            _cuts[id] = cut;
            tables.Held = storage.Replicas.Held = Task.WhenAll(storage.Replicas.Held, cut.Released.Task);
            cut.Hold.Change(HoldFor, Timeout.InfiniteTimeSpan);
        }

        cut.Epochs = storage.Replicas.Epochs;
        var status = await DescribeAsync();
        cut.Shards = [.. Enumerable.Range(0, RegisterShards.Durable).Select(Freeze)];
        _ = cut.Work.Exceeded.ContinueWith(_ => cut.Shards = null, TaskScheduler.Default);
        return status;
    }

    /// <summary>Renews the lease on the copies, and holds responses for the given time. Zero releases the responses.</summary>
    /// <returns>
    /// Whether the hold has lasted until now, or until it was released. A release also fails if a replica began another epoch meanwhile:
    /// silos that were not held may have decided something under it.
    /// </returns>
    public bool Keep(Guid id, TimeSpan hold)
    {
        lock (_gate)
        {
            if (!_cuts.TryGetValue(id, out var cut))
                return false;
            cut.Life.Change(KeepFor, Timeout.InfiniteTimeSpan);
            if (hold == TimeSpan.Zero)
                Release(id, storage.Replicas.Epochs.SequenceEqual(cut.Epochs));
            else
                cut.Hold.Change(hold, Timeout.InfiniteTimeSpan);
            return cut.IsUnbroken ?? true;
        }
    }

    /// <summary>
    /// Returns a chunk of a frozen shard (<see cref="ShardContent.Encode"/>). An empty chunk marks the end. A silo that is not a holder of
    /// the shard omits its strong registers. It also omits its floor, which would imply that it has all values below it.
    /// </summary>
    public byte[] Read(Guid id, int shard, bool isHolder, int offset)
    {
        var cut = _cuts.GetValueOrDefault(id);
        if (cut is not { Shards: { } shards, Work.Error: null })
        {
            throw new ClusterException(
                cut?.Work.Error ?? $"{local.Name} has lost contact with the silo that reads its registers. Try again.");
        }

        if (offset == 0)
            cut.Encoded = ShardContent.Encode(isHolder ? shards[shard] : shards[shard] with { Registers = [], Floor = 0 });
        return cut.Encoded.Slice(offset, Math.Min(cut.Encoded.Length - offset, limit.PieceBytes)).ToArray();
    }

    /// <summary>Releases the responses and discards the copies.</summary>
    public void Drop(Guid id)
    {
        lock (_gate)
        {
            Release(id, isUnbroken: false);
            if (!_cuts.TryRemove(id, out var cut))
                return;
            cut.Hold.Dispose();
            cut.Life.Dispose();
            cut.Work.Dispose();
        }
    }

    /// <summary>
    /// Fails all held and future acknowledgments when the silo stops for a recovery, because the new state may lack those writes.
    /// </summary>
    public void RejectPermanently()
    {
        var refusal = new IOException("The silo stops for a recovery.");
        lock (_gate)
        {
            storage.Replicas.Held = Task.FromException(refusal);
            foreach (var cut in _cuts.Values)
                cut.Released.TrySetException(refusal);
        }
    }

    private async Task<long> VotingAsync(int shard)
    {
        try
        {
            var standing = await storage.Replicas.GetEpochsAsync(shard);
            return standing.Complete == standing.Epoch ? standing.Epoch : 0;
        }
        catch (IOException)
        {
            // The replica has stopped and logged why. A failing disk must not prevent a backup from the other replicas.
            return 0;
        }
    }

    private FrozenShard Freeze(int shard)
    {
        // No register has an empty name.
        var floor = storage.Replicas.Peek(shard, "").Current.Version.Time;
        return new FrozenShard(storage.Replicas.Freeze(shard), convergent.Shard(shard).Capture(), floor);
    }

    private void Release(Guid id, bool isUnbroken)
    {
        lock (_gate)
        {
            if (_cuts.TryGetValue(id, out var cut) && cut.Released.TrySetResult())
                cut.IsUnbroken = isUnbroken;
        }
    }

    private sealed class Cut(ITimer hold, ITimer life, MemoryWatch.WatchedWork work)
    {
        public ITimer Hold => hold;

        public ITimer Life => life;

        public MemoryWatch.WatchedWork Work => work;

        public TaskCompletionSource Released { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>Null while answers are held.</summary>
        public bool? IsUnbroken { get; set; }

        public IReadOnlyList<long> Epochs { get; set; } = [];

        public FrozenShard[]? Shards { get; set; }

        /// <summary>The shard that is being read.</summary>
        public ReadOnlyMemory<byte> Encoded { get; set; }
    }
}
