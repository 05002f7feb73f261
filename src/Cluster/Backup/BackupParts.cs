namespace Cluster.Backup;

/// <summary>The parts of a cluster's data that a backup can leave out.</summary>
[Flags]
public enum BackupParts
{
    /// <summary>No part.</summary>
    None = 0,

    /// <summary>The rows of the managed tables. Their names stay in the backup.</summary>
    Tables = 1,

    /// <summary>The reminders. A restore then keeps those that the cluster has.</summary>
    Reminders = 2,

    /// <summary>
    /// Your own files in the store <c>main</c>, and the tables that have a <c>LOCATION</c>. No backup can hold them, so a backup fails if
    /// there are any, unless you leave them out.
    /// </summary>
    Files = 4,
}
