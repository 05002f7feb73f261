using Cluster.Registers.Protocol;

namespace Cluster.Silo.Registers.Hosting;

/// <remarks>A sweep frees the disk only with the next snapshot, and an idle log would never grow long enough for one.</remarks>
internal sealed partial class ReplicaStorage
{
    /// <summary>Even an empty log has 1 MiB of preallocated zeros.</summary>
    private const long Slack = 2 << 20;

    private long _floorsAtSnapshot;

    /// <summary>The size of the log's files.</summary>
    public long BytesOnDisk => new DirectoryInfo(Folder).EnumerateFiles().Sum(file => file.Exists ? file.Length : 0);

    /// <summary>Whether a shard was swept since this method last returned true, and more than half of the log is garbage.</summary>
    private bool TakeSweptLog()
    {
        var floors = Enumerable.Range(0, RegisterShards.Durable).Sum(shard => Replicas.Shard(shard).Replica.Floor.Version.Time);
        if (floors == _floorsAtSnapshot || BytesOnDisk < 2 * Replicas.Bytes + Slack)
            return false;
        _floorsAtSnapshot = floors;
        return true;
    }
}
