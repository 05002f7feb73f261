namespace Cluster.Silo.Sagas.Protocol;

/// <summary>The driver's safety rules. The simulation disables each in turn to verify that its checks detect the fault.</summary>
internal abstract class SagaRules
{
    /// <summary>The production rules.</summary>
    public static SagaRules Standard { get; } = new StandardRules();

    /// <summary>Whether a step runs only after its start is durable.</summary>
    public virtual bool RunsDurableStepsOnly => true;

    /// <summary>Whether a driver that takes over writes first, to fence out the previous driver.</summary>
    public virtual bool ClaimsFirst => true;

    /// <summary>Whether a refusal is trusted only if no earlier attempt has an unknown outcome.</summary>
    public virtual bool DoubtsRefusals => true;

    /// <summary>Whether a stage is compensated only after all later stages.</summary>
    public virtual bool CompensatesInReverse => true;

    /// <summary>Whether a step that was abandoned with an unknown outcome is compensated.</summary>
    public virtual bool CompensatesUnknown => true;

    /// <summary>Whether compensation starts only after the running attempts have ended.</summary>
    public virtual bool AwaitsAttempts => true;

    /// <summary>Whether a driver that takes over keeps the due times of waits.</summary>
    public virtual bool KeepsDueTimes => true;

    /// <summary>Whether a signal that comes before its wait is stored.</summary>
    public virtual bool KeepsEarlySignals => true;

    /// <summary>Whether a wait that has a signal refuses a different one.</summary>
    public virtual bool KeepsFirstSignal => true;

    /// <summary>Whether a wait that has timed out refuses signals.</summary>
    public virtual bool RefusesLateSignals => true;

    /// <summary>Whether a step that a termination interrupts counts as possibly in effect.</summary>
    public virtual bool DoubtsInterruptedSteps => true;

    /// <summary>Whether a saga that rolls back waits for the outcome of its child sagas.</summary>
    public virtual bool AwaitsChildren => true;

    /// <summary>Whether a child saga that is terminated still reports to its parent.</summary>
    public virtual bool ReportsTermination => true;

    private sealed class StandardRules : SagaRules;
}
