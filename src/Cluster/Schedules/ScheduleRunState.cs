namespace Cluster.Schedules;

/// <summary>Specifies the state of a schedule's run.</summary>
public enum ScheduleRunState
{
    /// <summary>The run waits for earlier ones, or for its schedule to be resumed.</summary>
    Waiting,

    /// <summary>The saga or statement is running, or is being tried again after a transient failure.</summary>
    Running,

    /// <summary>The saga completed, or all statements took effect.</summary>
    Succeeded,

    /// <summary>The saga was refused, compensated or terminated, or a statement failed.</summary>
    Failed,

    /// <summary>The tick was missed or overlapped another run, and did not run.</summary>
    Skipped,

    /// <summary>The work may have taken effect, and cannot be repeated safely.</summary>
    Unknown,
}
