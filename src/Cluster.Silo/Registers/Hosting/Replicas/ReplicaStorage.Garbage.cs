using Cluster.Registers.Protocol;

namespace Cluster.Silo.Registers.Hosting;

/// <remarks>A sweep frees the disk only with the next snapshot, and an idle log would never grow long enough for one.</remarks>
internal sealed partial class ReplicaStorage
{
    /// <summary>An empty log has a mebibyte of zeros written ahead.</summary>
    private const long Slack = 2 << 20;

    private long _floorsAtSnapshot;

    /// <summary>The size of the log's files.</summary>
    public long BytesOnDisk => new DirectoryInfo(Folder).EnumerateFiles().Sum(file => file.Exists ? file.Length : 0);

    /// <summary>Whether a shard was swept since this was true last, and more than half of the log is garbage.</summary>
    private bool TakeSweptLog()
    {
        var floors = Enumerable.Range(0, RegisterShards.Durable).Sum(shard => Replicas.Shard(shard).Replica.Floor.Version.Time);
        if (floors == _floorsAtSnapshot || BytesOnDisk < 2 * Replicas.Bytes + Slack)
            return false;
        _floorsAtSnapshot = floors;
        return true;
    }
}
