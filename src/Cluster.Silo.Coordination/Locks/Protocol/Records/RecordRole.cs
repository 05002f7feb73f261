namespace Cluster.Silo.Locks.Protocol;

/// <summary>The role of the document in one of a shard's two stores. The numeric values are persisted.</summary>
internal enum RecordRole
{
    /// <summary>The shard's record. Activations read and write it here.</summary>
    Live = 0,

    /// <summary>The shard's record while it moves to the other store. It is read-only here.</summary>
    Leaving = 1,

    /// <summary>A note of an epoch that the record in the other store has reached. The record may move here.</summary>
    Standby = 2,

    /// <summary>Nothing: the store was never written, or was lost.</summary>
    Missing = 3,
}
