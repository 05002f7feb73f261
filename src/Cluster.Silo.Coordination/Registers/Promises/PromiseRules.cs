namespace Cluster.Silo.Registers.Promises;

/// <summary>
/// The safety rules for promises (prepared writes). The simulation disables each in turn to verify that the violation is detected.
/// </summary>
internal abstract class PromiseRules
{
    /// <summary>The production rules.</summary>
    public static PromiseRules Standard { get; } = new StandardRules();

    /// <summary>Whether a plain write waits until a pending promise is resolved.</summary>
    public virtual bool WritesWait => true;

    /// <summary>Whether a read waits until a pending promise is resolved.</summary>
    public virtual bool ReadsWait => true;

    /// <summary>Whether a new promise requires that no other is pending.</summary>
    public virtual bool PromisesWait => true;

    /// <summary>Whether an abort decision is recorded before an undecided promise is rolled back.</summary>
    public virtual bool DecidesBeforeItBreaks => true;

    /// <summary>
    /// Whether an operation that learned a decision resolves the promise before it continues. This confirms that the promise was still
    /// pending during the lookup: a missing decision may have been cleaned up.
    /// </summary>
    public virtual bool SettlesBeforeItAnswers => true;

    /// <summary>Whether a promise is resolved only if it is still pending.</summary>
    public virtual bool LooksBeforeItSettles => true;

    private sealed class StandardRules : PromiseRules;
}
