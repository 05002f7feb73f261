namespace Cluster.Silo.Transactions.Protocol;

/// <summary>A caller's request. The caller may retry it, possibly at another sequencer.</summary>
/// <param name="Session">The caller's session, or 0 to open a new one.</param>
/// <param name="Number">
/// The sequence number in the session, from 1. Each number takes effect once. When opening a session, any correlation ID.
/// </param>
/// <param name="Transaction">The transaction to run. Null only when opening a session.</param>
internal sealed record DeclaredRequest(long Session, long Number, DeclaredTransaction? Transaction)
{
    /// <summary>Identifies the request across retries.</summary>
    public (long Session, long Number) Key => (Session, Number);

    /// <summary>Whether this is the sequencer's own request to return a borrowed item. It gets no response.</summary>
    public bool IsReturn => Transaction is Return;

    public static DeclaredRequest Returning(DeclaredItem item) => new(-1, 0, new Return(item));

    /// <summary>Only declares the item, so that the batch locks it.</summary>
    private sealed class Return(DeclaredItem item) : DeclaredTransaction
    {
        public override IReadOnlyCollection<DeclaredItem> Items { get; } = [item];

        public override byte[]? Run(DeclaredItems state) => null;

        public override byte[]? Describe(Exception failure) => null;
    }
}
