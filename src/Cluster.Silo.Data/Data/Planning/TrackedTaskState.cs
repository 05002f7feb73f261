namespace Cluster.Silo.Data.Planning;

/// <summary>A task's state as known to the driver.</summary>
internal enum TrackedTaskState
{
    Waiting,
    Running,

    /// <summary>The write task awaits permission to give its file the final name.</summary>
    Ready,
    Done,
}
