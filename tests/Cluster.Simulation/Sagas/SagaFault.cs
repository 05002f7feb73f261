namespace Cluster.Simulation.Sagas;

/// <summary>A fault planted in the saga protocol. The checkers must detect each one.</summary>
public enum SagaFault
{
    None,

    /// <summary>A step is attempted before its start is durably recorded.</summary>
    RunsBeforeDurable,

    /// <summary>A driver takes over without first writing a claim, and writes ignore the ETag.</summary>
    NoFencing,

    /// <summary>A refusal is treated as final although an earlier attempt may still arrive.</summary>
    BelievesRefusals,

    /// <summary>Stages are compensated in forward order.</summary>
    CompensatesInOrder,

    /// <summary>A step with an unknown outcome is assumed to have had no effect.</summary>
    TakesUnknownAsUndone,

    /// <summary>The participant compensates a step that it never ran.</summary>
    BarrierUndoesWhatNeverWas,

    /// <summary>The participant runs a step that arrives after its compensation.</summary>
    BarrierLetsHangingTriesIn,

    /// <summary>The participant executes duplicate requests.</summary>
    BarrierForgetsDuplicates,

    /// <summary>Each delivery of a message has a different key, so duplicates take effect.</summary>
    MessagesWithoutKey,

    /// <summary>A wait begins again when another driver takes over.</summary>
    RestartsWaitsAtTakeover,

    /// <summary>A signal that comes before its wait is acknowledged and dropped.</summary>
    DropsEarlySignals,

    /// <summary>A second signal replaces the first.</summary>
    ReplacesSignals,

    /// <summary>A signal is accepted after its wait has timed out.</summary>
    AcceptsLateSignals,

    /// <summary>Signals and terminations are answered before the record is durable.</summary>
    AnswersBeforeDurable,

    /// <summary>A termination reports the steps that it interrupts as not having happened.</summary>
    TerminationHidesAttempts,

    /// <summary>A build without the saga's compensations runs it.</summary>
    RunsChangedBuild,

    /// <summary>A saga rolls back without waiting for its child.</summary>
    AbandonsChildren,

    /// <summary>A terminated child does not report to its parent.</summary>
    HidesTerminationFromParent,
}
