using Cluster.Locks;
using Cluster.Locks.Protocol;
using Cluster.Transactions.Protocol;

namespace Cluster.Silo.Locks.Deadlocks;

/// <summary>A lock claim, as observed in one epoch of its shard. Only claims can be deadlock victims.</summary>
internal sealed record ClaimEntry(int Shard, long Epoch, LockKey Lock, Contender Contender, bool Holds, int Place)
    : GraphEntry(Holds, Place)
{
    /// <summary>Whether the transaction has ended while its code still runs. Its caller no longer waits for that code.</summary>
    public bool IsTransactionOver { get; init; }

    public override Resource Resource => new((Shard, Lock.IsSemaphore), Lock.ToString());

    public override object Identity => (Shard, Epoch, Contender.Session, Contender.Claim, Contender.UpgradeAttempt, Holds);

    public override TransactionOrigin? Transaction => Contender.Transaction;

    public override FlowId Keeper => Transaction is { } transaction && !Contender.IsOwnerWithin ? FlowId.Of(transaction.Id)
        : Contender.Owner != 0 ? FlowId.OfOwner(Contender.Session, Contender.Owner)
        : FlowId.OfClaim(Contender.Session, Contender.Claim);

    public override IReadOnlyList<FlowId> BlockedFlows => Transaction is not { } transaction ? [Keeper]
        : [.. new[] { Keeper, FlowId.Of(transaction.Id) }.Distinct(), .. IsTransactionOver ? [] : ItemEntry.Caller(transaction)];

    public override bool IsUpgrade => Contender.IsUpgrade;

    public ClaimQuestion Question => new(Shard, Contender.Claim, Holds, Contender.UpgradeAttempt);

    public override bool ConflictsWith(GraphEntry holder) => holder is ClaimEntry claim && LockConflict.Between(claim.Contender, Contender);

    public override bool IsCompatibleWith(IReadOnlyList<GraphEntry> holders) => Contender.Mode == LockMode.Permits
        ? holders.OfType<ClaimEntry>().Sum(holder => holder.Contender.Permits) + Contender.Permits <= Contender.Limit
        : base.IsCompatibleWith(holders);

    public override string ToString() => Contender.ToString();
}
