namespace Cluster.Data;

/// <summary>Specifies what <see cref="Dataset{T}.WriteTableAsync"/> does if the table exists. Every mode creates a missing table.</summary>
public enum TableWriteMode
{
    /// <summary>Fails the job.</summary>
    Create,

    /// <summary>Adds the items as rows. Their properties must fit the table's columns.</summary>
    Append,

    /// <summary>Replaces the rows, columns and partitions. Fails if another writer changes the table while the job runs.</summary>
    Replace,
}
