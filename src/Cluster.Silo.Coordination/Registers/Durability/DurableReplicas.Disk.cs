using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Protocol;
using Cluster.Silo.Storage.Log;

namespace Cluster.Silo.Registers.Durability;

/// <summary>Handles a disk that is full or may be an older copy.</summary>
internal sealed partial class DurableReplicas
{
    /// <inheritdoc cref="RecoveredLog.Start"/>
    public LogStart? Start => _log.Recovered.Start;

    /// <inheritdoc cref="WriteAheadLog.DurableSequence"/>
    public long Position => _log.DurableSequence;

    /// <summary>Whether the log is waiting for disk space. Meanwhile the replicas serve reads but accept no changes.</summary>
    public bool IsFull => _log.Full is not null;

    /// <inheritdoc cref="WriteAheadLog.Advanced"/>
    public Action? Advanced
    {
        get => _log.Advanced;
        set => _log.Advanced = value;
    }

    /// <inheritdoc cref="WriteAheadLog.ForgetStart"/>
    public void ForgetStart() => _log.ForgetStart();

    /// <summary>Puts the replicas of all shards on the disk in doubt, see <see cref="RegisterReplica.Doubt"/>.</summary>
    public void Suspect(Func<int, Doubt> doubtOf)
    {
        for (var shard = 0; shard < RegisterShards.Durable; shard++)
        {
            var doubt = doubtOf(shard);
            _ = Shard(shard).Run(replica => new ReplicaResult<Doubt?>(replica.Doubt = doubt, [], 0));
        }
    }

    /// <summary>Whether a shard's replica can take changes now.</summary>
    public bool HasRoom(int shard) => !IsFull || RegisterShards.IsInMemory(shard);

    /// <summary>Fails instead of waiting for disk space, because this is called many times a second and calls would pile up.</summary>
    private Task<ReplicaEpochs> GetEpochsWhileFullAsync(int shard, LogFullException full) =>
        Shard(shard).Run(replica => replica.GetEpochs()) is (var standing, null)
            ? Task.FromResult(standing)
            : Task.FromException<ReplicaEpochs>(new IOException(full.Message));
}
