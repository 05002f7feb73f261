namespace Cluster.Schedules;

/// <summary>Specifies what happens to ticks that the cluster notices more than a minute late.</summary>
public enum MissedTicks
{
    /// <summary>The last one runs, unless a later tick is on time.</summary>
    RunLast,

    /// <summary>None runs.</summary>
    Skip,

    /// <summary>All run, the oldest first.</summary>
    RunAll,
}
