namespace Cluster.Programs.Data;

/// <summary>The fault to inject while a job runs.</summary>
public enum Strike
{
    /// <summary>Kills a silo that runs tasks.</summary>
    KillWorker,

    /// <summary>Kills the driver's silo.</summary>
    KillDriver,

    /// <summary>Stops the driver's silo gracefully, as when scaling in.</summary>
    StopDriver,
}
