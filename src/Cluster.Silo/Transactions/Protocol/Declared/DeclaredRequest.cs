namespace Cluster.Silo.Transactions.Protocol;

/// <summary>A caller's request, which may be repeated, at another sequencer too.</summary>
/// <param name="Session">The caller's session; 0 asks for a new one.</param>
/// <param name="Number">
/// The request's number in its session, from 1, each carried out once; without a session any number that tells the answer from others'.
/// </param>
/// <param name="Transaction">What to do; null only without a session.</param>
internal sealed record DeclaredRequest(long Session, long Number, DeclaredTransaction? Transaction)
{
    /// <summary>Which request it is, however often it comes.</summary>
    public (long Session, long Number) Key => (Session, Number);

    /// <summary>Whether it is the sequencer's own request to return a borrowed item. Nobody is answered.</summary>
    public bool IsReturn => Transaction is Return;

    public static DeclaredRequest Returning(DeclaredItem item) => new(-1, 0, new Return(item));

    /// <summary>It only names the item, which the batch then locks.</summary>
    private sealed class Return(DeclaredItem item) : DeclaredTransaction
    {
        public override IReadOnlyCollection<DeclaredItem> Items { get; } = [item];

        public override byte[]? Run(DeclaredItems state) => null;

        public override byte[]? Describe(Exception failure) => null;
    }
}
