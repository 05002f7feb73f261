using Cluster.Transactions.Protocol;

namespace Cluster.Silo.Transactions.Protocol;

/// <summary>A participant's protocol rules. The simulation overrides each in turn to verify that the fault is detected.</summary>
internal abstract class ParticipantRules
{
    /// <summary>The production rules.</summary>
    public static ParticipantRules Standard { get; } = new StandardRules();

    /// <summary>Wound-wait: whether a transaction that needs a lock aborts the holder instead of waiting.</summary>
    public virtual bool Wounds(TransactionId waiting, LockOwner holder) => waiting.IsOlderThan(holder.Transaction);

    /// <summary>Whether later transactions read a prepared transaction's writes instead of the committed values.</summary>
    public virtual bool ShowsPromises => true;

    /// <summary>
    /// Whether a transaction that depends on an undecided promise delays its vote until the decision, and aborts if that promise aborts.
    /// </summary>
    public virtual bool WaitsForDependencies => true;

    /// <summary>
    /// Whether a reply waits for a sync, which makes the reported state durable and proves that no other activation has taken over.
    /// </summary>
    public virtual bool WaitsForSync(ParticipantRequest request) => true;

    /// <summary>Whether an inquiry ends a session that is not prepared, so that the answer stays true.</summary>
    public virtual bool InquiryEnds => true;

    /// <summary>Whether a snapshot read fails validation if the item is exclusively locked or has a prepared write.</summary>
    public virtual bool ChecksPromises => true;

    /// <summary>Whether a commit decided by votes is retained until no writer can be in doubt.</summary>
    public virtual bool RemembersCommits => true;

    /// <summary>Whether a writer notifies the others of an applied commit only after it is durable.</summary>
    public virtual bool NotifiesWhenDurable => true;

    /// <summary>Whether a commit must be durable here before it is forgotten.</summary>
    public virtual bool ForgetsWhenDurable => true;

    /// <summary>Whether only a participant with the full writer list may conclude that all writers have prepared.</summary>
    public virtual bool RequiresFullWriterList => true;

    /// <summary>Whether the other writers' votes count only after the dependencies of this participant's promise have committed.</summary>
    public virtual bool CountsWhenBinding => true;

    /// <summary>Whether a commit is also retained until the coordinator has acknowledged it.</summary>
    public virtual bool RemembersForCoordinator => true;

    /// <summary>Whether a prepared transaction may be dropped when its coordinator is silent.</summary>
    public virtual bool GivesUpInDoubt => false;

    private sealed class StandardRules : ParticipantRules;
}
