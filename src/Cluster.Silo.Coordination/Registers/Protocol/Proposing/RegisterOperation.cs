namespace Cluster.Silo.Registers.Protocol;

/// <summary>The proposer's state for one operation on a register.</summary>
/// <param name="change">
/// For a read-modify-write, maps the current value to the new one, or to null for no change. It may be called several times and must have
/// no side effects. Null for reads and plain writes.
/// </param>
/// <param name="completed">Called once, when the outcome is known.</param>
internal sealed class RegisterOperation(Func<Versioned, RegisterChange?>? change, Action<RegisterOperation>? completed)
{
    public RegisterOutcome Outcome { get; private set; }

    /// <summary>Whether a round has been started for the operation.</summary>
    public bool IsBegun { get; internal set; }

    /// <summary>The value read or written, or the current value if a read-modify-write changed nothing. Null unless done.</summary>
    public Versioned? Result { get; private set; }

    /// <summary>For a read, the maximum number of newer versions that may have been acknowledged before it began.</summary>
    public long VersionsBehind { get; private set; }

    public bool Changed { get; private set; }

    /// <summary>
    /// With <see cref="RegisterOutcome.Unknown"/>, the change that may or may not have been chosen. Replicas may still know; see
    /// <see cref="RecentChanges"/>.
    /// </summary>
    public ProposedChange? PreemptedChange { get; private set; }

    /// <summary>The operation's result if the current round succeeds.</summary>
    internal (Versioned Result, bool Changed) Tentative { get; set; }

    internal RegisterChange? Apply(Versioned current) => change!(current);

    internal void Complete(Versioned result, bool changed, long versionsBehind = 0)
    {
        (Outcome, Result, Changed, VersionsBehind) = (RegisterOutcome.Done, result, changed, versionsBehind);
        completed?.Invoke(this);
    }

    internal void CompleteTentative() => Complete(Tentative.Result, Tentative.Changed);

    internal void CompleteUnknown(ProposedChange change)
    {
        (Outcome, PreemptedChange) = (RegisterOutcome.Unknown, change);
        completed?.Invoke(this);
    }

    /// <summary>Records that the overtaken change was chosen after all. Does not invoke the callback again.</summary>
    internal void MarkChosen() => (Outcome, Result, Changed) = (RegisterOutcome.Done, Tentative.Result, Tentative.Changed);
}
