namespace Cluster.Transactions.Protocol;

/// <summary>
/// The safety rules of register transactions. The simulation overrides each in turn to verify that the fault is detected.
/// </summary>
internal abstract class RegisterWorkRules
{
    /// <summary>The rules used in production.</summary>
    public static RegisterWorkRules Standard { get; } = new StandardRules();

    /// <summary>Whether a register that was only read must still have the same version.</summary>
    public virtual bool Checks => true;

    /// <summary>Whether all promises must be in place before reads are validated.</summary>
    public virtual bool PromisesBeforeItChecks => true;

    /// <summary>The number of promises that may remain unacknowledged.</summary>
    public virtual int PromisesNotWaitedFor => 0;

    /// <summary>Whether a promise with an unknown outcome counts as failed.</summary>
    public virtual bool TreatsUnknownAsFailed => true;

    private sealed class StandardRules : RegisterWorkRules;
}
