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

/// <summary>
/// Replaces a transaction that cannot run here. It goes through a batch like any other, because another sequencer may have committed the
/// same request, or may still try to. The first stored result decides.
/// </summary>
internal sealed class ImpossibleTransaction(byte[] reason) : DeclaredTransaction
{
    public override IReadOnlyCollection<DeclaredItem> Items => [];

    public override byte[]? Run(DeclaredItems state) => reason;

    public override byte[]? Describe(Exception failure) => null;
}
