using System.Globalization;
using System.Text.Json;
using Cluster.Locks.Protocol;
using Cluster.Registers.Protocol;
using Cluster.Silo.Locks;
using Cluster.Silo.Locks.Protocol;
using Cluster.Silo.Registers.Durability;
using Cluster.Silo.Registers.Hosting;
using Cluster.Silo.Storage;
using Orleans.Storage;

namespace Cluster.Silo.Backup;

/// <summary>Creates the lock shard records for a restore. Each shard gets a new record whose epoch is above all known epochs.</summary>
internal static class LockEpochs
{
    /// <summary>An upper bound on the epochs that a shard can use after its record is read and before the silos stop.</summary>
    private const int Unnoted = 32;

    /// <summary>Extracts the record from a lock shard's register. Returns null for other registers.</summary>
    public static BackupContent.LockShard? FromRegister(string name, byte[]? stored) =>
        name.StartsWith(ReservedNames.Locks, StringComparison.Ordinal) && StoredValue.Unwrap(stored, default) is { } value
            ? new(int.Parse(name.AsSpan(ReservedNames.Locks.Length), CultureInfo.InvariantCulture), LockShardRegister.Decode(value))
            : null;

    /// <summary>The copies that grain storage has now.</summary>
    public static async Task<List<BackupContent.LockShard>> ReadRowsAsync(IGrainStorage storage)
    {
        var copies = new List<BackupContent.LockShard>();
        for (var shard = 0; shard < LockShards.Count; shard++)
        {
            if (await new JsonRow(storage, LockShardRow.StateName, LockShardRow.GrainOf(shard)).ReadAsync() is { Json: { } json })
                copies.Add(new(shard, json));
        }

        return copies;
    }

    /// <summary>The epochs in a silo's replicas, by shard. After the loss of the database, nothing else knows them.</summary>
    public static long[] ReadRegisters(DurableReplicas replicas) =>
    [
        .. Enumerable.Range(0, LockShards.Count).Select(LockShardRegister.NameOf)
            .Select(name => FromRegister(name, ShardContent.Newest(replicas.Peek(RegisterShards.Of(name), name)).Value))
            .Select(copy => copy is null ? 0 : Epoch(copy)),
    ];

    /// <summary>Creates placeholder records for the epochs that <see cref="ReadRegisters"/> found.</summary>
    public static IEnumerable<BackupContent.LockShard> Copies(long[] epochs) => epochs.Select((epoch, shard) =>
        new BackupContent.LockShard(shard, JsonSerializer.Serialize(new LockShardRecord { Epoch = epoch })));

    /// <summary>The new records, by shard.</summary>
    /// <param name="restored">The copies in the backup, or on the surviving disks.</param>
    /// <param name="present">The copies that grain storage and the silos have now.</param>
    /// <param name="sinceBackup">The age of the backup; zero for a recovery.</param>
    /// <param name="sinceFounding">The age of the map that the backup or the disks belong to. They may be copies of any later time.</param>
    /// <param name="tokensAbove">A token that the operator knows.</param>
    public static string[] Raise(
        IEnumerable<BackupContent.LockShard> restored,
        IEnumerable<BackupContent.LockShard> present,
        TimeSpan sinceBackup,
        TimeSpan sinceFounding,
        long tokensAbove)
    {
        // The margin is proportional to the square root of the age, so this adds the margins of both ages. A restore into a new cluster
        // thus gets higher epochs than an earlier recovery of the old cluster, or an earlier restore of the same file.
        var age = TimeSpan.FromSeconds(Math.Pow(Root(sinceBackup) + Root(sinceFounding), 2));
        var (old, known) = (restored.ToLookup(copy => copy.Shard, copy => copy.Json), present.ToLookup(copy => copy.Shard, Epoch));
        return [.. Enumerable.Range(0, LockShards.Count).Select(shard =>
        {
            var record = LockShardRecord.Parse(LockRestore.Raise(old[shard], age, tokensAbove));
            return JsonSerializer.Serialize(record with { Epoch = Math.Max(record.Epoch, known[shard].DefaultIfEmpty().Max() + Unnoted) });
        })];

        static double Root(TimeSpan age) => Math.Sqrt(Math.Max(0, age.TotalSeconds));
    }

    /// <summary>The rows of the new records.</summary>
    public static IEnumerable<(string State, GrainId Grain, string Json)> Rows(string[] records) =>
        records.Select((json, shard) => (LockShardRow.StateName, LockShardRow.GrainOf(shard), json));

    private static long Epoch(BackupContent.LockShard copy) => LockShardRecord.Parse(copy.Json).Epoch;
}
