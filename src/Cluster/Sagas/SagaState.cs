namespace Cluster.Sagas;

/// <summary>Specifies the state of a saga. Completed, compensated and terminated are final states.</summary>
public enum SagaState
{
    /// <summary>The saga is accepted and durable, and is running its steps.</summary>
    Running,

    /// <summary>
    /// A step was refused or ran out of attempts, or the saga was canceled. Steps that may have happened are being compensated, last stage
    /// first.
    /// </summary>
    Compensating,

    /// <summary>Every step is done, or was skipped by an operator.</summary>
    Completed,

    /// <summary>Every step that may have happened is compensated, or an operator skipped its compensation.</summary>
    Compensated,

    /// <summary>
    /// An operator ended the saga without compensation. <see cref="SagaStatus.Failure"/> lists the steps that stay in effect.
    /// </summary>
    Terminated,
}
