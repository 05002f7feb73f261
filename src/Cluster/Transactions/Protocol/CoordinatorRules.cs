namespace Cluster.Transactions.Protocol;

/// <summary>The coordinator's safety rules. The simulation overrides each in turn to verify that the fault is detected.</summary>
internal abstract class CoordinatorRules
{
    /// <summary>The rules used in production.</summary>
    public static CoordinatorRules Standard { get; } = new StandardRules();

    /// <summary>Whether there are enough votes to commit, or to propose a commit to the decision register.</summary>
    public virtual bool HasEnoughVotes(int votes, int asked) => votes == asked;

    /// <summary>
    /// Whether readers must validate before writers prepare. This is required when the votes are the decision: once the last writer has
    /// prepared, any writer may commit without consulting the readers.
    /// </summary>
    public virtual bool ValidatesFirst(DecisionRule rule) => rule == DecisionRule.ByVotes;

    /// <summary>Whether a timeout may abort after prepare requests were sent. Safe only if the coordinator alone can commit.</summary>
    public virtual bool MayAbortWhilePreparing(DecisionRule rule) => rule == DecisionRule.ByRegister;

    private sealed class StandardRules : CoordinatorRules;
}
