namespace Cluster.Sagas;

/// <summary>Specifies what a participant must do with a request, as determined by its <see cref="StepLedger"/>.</summary>
public enum LedgerVerdict
{
    /// <summary>Apply the effect, and store it together with the ledger.</summary>
    Proceed,

    /// <summary>The request is a duplicate. Report success without applying the effect again.</summary>
    AlreadyDone,

    /// <summary>
    /// The request compensates a step that has not happened, so there is nothing to undo. Store the ledger anyway: it keeps the step from
    /// taking effect if it arrives later.
    /// </summary>
    NothingToUndo,

    /// <summary>
    /// Refuse the request, because it must not take effect. The step was already compensated, the request compensates a confirmed step, or
    /// it confirms a step that has not run.
    /// </summary>
    TooLate,
}
