using System.Globalization;
using Cluster.Registers.Protocol;
using Cluster.Silo.Health;
using Cluster.Silo.Registers.Protocol;
using Microsoft.Extensions.Options;

namespace Cluster.Silo.Registers.Hosting;

/// <summary>
/// Tracks the memory of this silo's registers, rejects writes over the quota, and finds shards that are worth a sweep. Thread-safe.
/// </summary>
internal sealed class RegisterSpace : IDiskStatus
{
    /// <summary>A sweep stops its shard for a moment, so it waits until it frees this much, and a quarter of the shard.</summary>
    private const long MinSweepBytes = 64 << 10;

    /// <summary>Limits the shards scanned per call. Counting garbage visits every register while the master waits.</summary>
    private const int MaxShardsPerScan = 16;

    private static readonly TimeSpan SumInterval = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan CountInterval = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private readonly ReplicaStorage _storage;
    private readonly TimeProvider _time;
    private readonly string _silo;
    private readonly TimeSpan _removeAfter;
    private readonly (long At, Carstamp Floor, long Bytes)[] _garbage = new (long, Carstamp, long)[RegisterShards.Count];
    private long _bytes;
    private long _summedAt;

    public RegisterSpace(
        ReplicaStorage storage, ReplicaHosts hosts, RegisterMetrics metrics, IOptions<ClusterRegistersOptions> options, TimeProvider time)
    {
        (_storage, _silo, _time, _removeAfter) = (storage, hosts.Local, time, options.Value.RemoveAfter);
        Quota = options.Value.QuotaBytes ?? MemoryShares.Current.Registers;
        metrics.ObserveSpace(() => Bytes, Quota);
    }

    public long Quota { get; }

    /// <summary>The shards that lack a quorum because disks are full, with the explanation. Set from the count of all votes.</summary>
    public IReadOnlyDictionary<int, string> StalledByFullDisks { get; set; } = new Dictionary<int, string>();

    /// <summary>The estimated memory use of the registers. The value is cached briefly.</summary>
    public long Bytes
    {
        get
        {
            if (_time.GetElapsedTime(_summedAt) > SumInterval && _storage.IsOpen)
                (_bytes, _summedAt) = (_storage.Replicas.Bytes, _time.GetTimestamp());
            return _bytes;
        }
    }

    /// <summary>Returns the rejection if the quota or a full disk forbids the operation; otherwise null.</summary>
    public RegisterReply? Refuse(RegisterOp op)
    {
        // A strong write can succeed without this replica. A weaker write is replicated only after it is in this silo's log.
        if (op.IsWeak && !op.IsRead && !_storage.Replicas.HasRoom(op.Shard))
            return new RegisterReply(RegisterReplyKind.NoQuorum, Reason: FullText(_silo));
        if (op is { IsWeak: false, IsRead: false } && StalledByFullDisks.TryGetValue(op.Shard, out var stalled))
            return new RegisterReply(RegisterReplyKind.NoQuorum, Reason: stalled);
        var isLimited = !op.IsRead && Bytes >= Quota && !ReservedNames.Has(op.Name);
        if (!isLimited || !Grows(op))
            return null;
        return new RegisterReply(RegisterReplyKind.OverQuota, Reason: ExplainQuota());
    }

    public static string FullText(string silo) => $"The disk of silo {silo} is full. Free some space on it.";

    public string? FindFullDisk() => _storage is { IsOpen: true, Replicas.IsFull: true } ? FullText(_silo) : null;

    public string? ExplainIfOverQuota() => Bytes < Quota ? null : ExplainQuota();

    /// <summary>The shards in which enough is deleted or expired for a sweep.</summary>
    public int[] FindShardsToSweep()
    {
        var (before, counted, untidy) = (Garbage.TimeOf(_time.GetUtcNow() - _removeAfter), 0, new List<int>());
        var isTight = Bytes > Quota * 0.9;
        lock (_gate)
        {
            foreach (var shard in Enumerable.Range(0, RegisterShards.Count).OrderBy(shard => _garbage[shard].At))
            {
                var durable = _storage.Replicas.Shard(shard);
                lock (durable.Gate)
                {
                    var replica = durable.Replica;
                    var worth = isTight ? Math.Max(1, replica.Bytes / 32) : Math.Max(MinSweepBytes, replica.Bytes / 4);
                    if (!replica.IsServing || replica.DeletedOrExpiringBytes < worth)
                        continue;
                    if (_time.GetElapsedTime(_garbage[shard].At) > CountInterval && counted++ < MaxShardsPerScan)
                        _garbage[shard] = (_time.GetTimestamp(), replica.Floor.Version, replica.GarbageBytes(before));
                    if (_garbage[shard].Floor == replica.Floor.Version && _garbage[shard].Bytes >= worth)
                        untidy.Add(shard);
                }
            }
        }

        return [.. untidy];
    }

    private static string Size(long bytes) => string.Create(CultureInfo.InvariantCulture, $"{bytes / 1048576.0:#,0.#} MiB");

    /// <summary>Names what takes at least a twentieth of the space, the largest first.</summary>
    private string ExplainQuota()
    {
        var shards = Enumerable.Range(0, RegisterShards.Durable).Select(shard => _storage.Replicas.Shard(shard).Replica.PlatformBytes);
        var (sagas, states) = (shards.Sum(shard => shard.Sagas), shards.Sum(shard => shard.States));
        (long Bytes, string Name, string Remedy)[] parts =
        [
            (sagas, "Sagas", "run 'cluster saga purge', and lower Cluster:Sagas:KeepFor"),
            (states, "Transactional states", "call ClearAsync on those that are no longer needed"),
            (Bytes - sagas - states, "Your registers", "delete some, or give them a time to live"),
        ];
        var large = parts.Where(part => part.Bytes >= Bytes / 20).OrderByDescending(part => part.Bytes);
        return $"The registers of silo {_silo} take {Size(Bytes)}, and its quota is {Size(Quota)}. "
            + string.Concat(large.Select(part => $"{part.Name} take {Size(part.Bytes)}: {part.Remedy}. "))
            + $"Or raise {ClusterRegistersOptions.SectionName}:{nameof(ClusterRegistersOptions.QuotaBytes)}.";
    }

    /// <summary>Whether an operation needs more memory than the register has on this silo.</summary>
    private bool Grows(RegisterOp op)
    {
        var durable = _storage.Replicas.Shard(op.Shard);
        lock (durable.Gate)
        {
            var registers = durable.Replica.Weak;
            if (op.Convergent is { } change)
                return change.Value is not null || (change.IsCounter && registers[(char)change.Type + op.Name].Counter is null);

            // The commit of the last write may still be in flight.
            var stored = op.IsWeak ? registers[registers.KeyOf(op.Name)].Value?.Value : Latest(durable.Replica.Peek(op.Name));
            return op.Value?.Length > StoredValue.LengthOf(stored);
        }

        static byte[]? Latest(RegisterState state) => Promises.RegisterContent.Of(state.Open?.Result ?? state.Current).Stored;
    }
}
