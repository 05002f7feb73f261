namespace Cluster.Silo.Locks.Protocol;

/// <summary>What one of a shard's two stores holds. The numbers are stored.</summary>
internal enum RecordRole
{
    /// <summary>The shard's record. Activations read and write it here.</summary>
    Live = 0,

    /// <summary>The shard's record on its way to the other store. Nobody changes it here.</summary>
    Leaving = 1,

    /// <summary>A note of an epoch that the record in the other store has reached. The record may move here.</summary>
    Standby = 2,

    /// <summary>Nothing: the store was never written, or was lost.</summary>
    Missing = 3,
}
