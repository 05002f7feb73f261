namespace Cluster.Silo.Locks.Protocol;

/// <summary>The two stores of a shard's record.</summary>
internal enum RecordHome
{
    /// <summary>A row of grain storage.</summary>
    Row,

    /// <summary>A strong register.</summary>
    Register,
}
