namespace Cluster.Sagas;

/// <summary>Specifies the state of a saga step.</summary>
public enum SagaStepState
{
    /// <summary>The step has not started and has had no effect.</summary>
    Waiting,

    /// <summary>The saga has durably recorded the start of the step, so the step may have happened.</summary>
    Running,

    /// <summary>The step succeeded.</summary>
    Done,

    /// <summary>The step was refused and definitely had no effect.</summary>
    Refused,

    /// <summary>
    /// The step was abandoned with an unknown outcome. It is compensated as if it had happened, unless the saga is terminated.
    /// </summary>
    Failed,

    /// <summary>The step's compensation is running, and is retried until it succeeds.</summary>
    Compensating,

    /// <summary>The step was undone, or the compensation found that it had not happened and ensured that it never will.</summary>
    Compensated,

    /// <summary>An operator skipped the step. It counts as done and is not compensated.</summary>
    Skipped,

    /// <summary>An operator skipped the step's compensation.</summary>
    CompensationSkipped,
}
