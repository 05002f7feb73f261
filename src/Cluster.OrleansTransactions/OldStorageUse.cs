namespace Cluster.OrleansTransactions;

/// <summary>Specifies what silos do with the storage that a <c>[TransactionalState]</c> attribute names.</summary>
public enum OldStorageUse
{
    /// <summary>Each activation reads the storage once, and imports a value that Cluster does not have. Nothing is written to it.</summary>
    Import,

    /// <summary>The storage is never read, and need not be registered. A state that was not imported starts as new.</summary>
    Ignore,

    /// <summary>The silos refuse transactions, and move every state back to the storage, so that Orleans' engine can take over.</summary>
    Export,
}
