using Cluster.Silo.Transactions.Protocol;
using Cluster.Transactions.Protocol;

namespace Cluster.Silo.Locks.Deadlocks;

/// <summary>
/// A transaction that holds or waits for a participant's item. A transaction waits only for older or prepared ones (wound-wait), so these
/// waits cannot form a cycle on their own.
/// </summary>
internal sealed record ItemEntry(string Participant, string Item, ItemContender Contender, bool Holds, int Place) : GraphEntry(Holds, Place)
{
    public override Resource Resource => new(Participant, $"item '{Item}' of {Participant}");

    public override object Identity => (Participant, Item, Contender.Session, Contender.Operation, Contender.Exclusive, Holds);

    public override TransactionOrigin Transaction => Contender.Transaction;

    public override FlowId Keeper => FlowId.Of(Transaction.Id);

    public override IReadOnlyList<FlowId> BlockedFlows => [Keeper, .. Caller(Transaction)];

    public override bool ConflictsWith(GraphEntry holder)
    {
        if (holder is not ItemEntry item || item.Transaction.Id == Transaction.Id)
            return false;
        return item.Contender.Exclusive || Contender.Exclusive;
    }

    public override string ToString() => Transaction.ToString();

    /// <summary>Returns the lock owner, if any, that is waiting for the transaction to finish.</summary>
    public static IEnumerable<FlowId> Caller(TransactionOrigin transaction) =>
        transaction.Owner is { } owner ? [FlowId.OfOwner(owner.Session, owner.Number)] : [];
}
