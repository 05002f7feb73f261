namespace Cluster.Data;

/// <summary>The state of a job. The last three states are final.</summary>
public enum JobState
{
    /// <summary>The job is accepted and durable. Its inputs are being listed and split.</summary>
    Planning,

    /// <summary>The map, shuffle, reduce or write stage is in progress.</summary>
    Running,

    /// <summary>The result is complete, and the result file, if one was requested, is in place.</summary>
    Succeeded,

    /// <summary>
    /// The job finished without a result and wrote nothing to its output path. <see cref="JobStatus.Error"/> gives the reason.
    /// </summary>
    Failed,

    /// <summary>The job was canceled and has no result.</summary>
    Cancelled,
}
