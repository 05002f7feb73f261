namespace Cluster.Silo.Transactions.Protocol;

/// <summary>A transaction that declares its items in advance and is a function of their values.</summary>
internal abstract class DeclaredTransaction
{
    /// <summary>All items that the transaction reads or writes.</summary>
    public abstract IReadOnlyCollection<DeclaredItem> Items { get; }

    /// <summary>
    /// Reads and writes the declared items and returns the caller's result. It may run several times but commits only once, so it must have
    /// no side effects. If it throws, its writes are discarded.
    /// </summary>
    public abstract byte[]? Run(DeclaredItems state);

    /// <summary>Serializes an exception for the caller.</summary>
    public abstract byte[]? Describe(Exception failure);
}
