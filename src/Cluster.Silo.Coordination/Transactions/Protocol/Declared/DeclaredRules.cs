namespace Cluster.Silo.Transactions.Protocol;

/// <summary>The rules of declared transactions. The simulation overrides each in turn to verify that the fault is detected.</summary>
internal abstract class DeclaredRules
{
    /// <summary>The production rules.</summary>
    public static DeclaredRules Standard { get; } = new StandardRules();

    /// <summary>Whether a request that has already run is answered from its stored result.</summary>
    public virtual bool RemembersResults => true;

    /// <summary>Whether a late duplicate of an acknowledged request is recognized by its number and ignored.</summary>
    public virtual bool IgnoresLateDuplicates => true;

    /// <summary>Whether requests from an unknown session are rejected.</summary>
    public virtual bool RefusesUnknownSessions => true;

    /// <summary>Whether the writes of a transaction that throws are discarded.</summary>
    public virtual bool UndoesFailures => true;

    /// <summary>Whether answers wait until the batch has committed.</summary>
    public virtual bool AnswersWhenCommitted => true;

    /// <summary>Whether a batch restarts when the home lacks an item that the batch assumed was borrowed.</summary>
    public virtual bool ChecksLoans => true;

    /// <summary>Whether the batch that returns an item also removes it from the home.</summary>
    public virtual bool ForgetsReturned => true;

    /// <summary>Whether a batch that returns items is older than the transactions that wait for them.</summary>
    public virtual bool ReturnsInheritAge => true;

    private sealed class StandardRules : DeclaredRules;
}
