using Cluster.Locks.Protocol;
using Cluster.Silo.Transactions.Protocol;
using Cluster.Transactions.Protocol;

namespace Cluster.Silo.Locks.Deadlocks;

/// <summary>A holder or waiter of a resource.</summary>
/// <param name="Holds">True for a holder, false for a waiter.</param>
/// <param name="Place">Its position among the resource's holders or waiters.</param>
internal abstract record GraphEntry(bool Holds, int Place)
{
    public abstract Resource Resource { get; }

    /// <summary>
    /// A key that is constant during one hold or wait and is never reused. An entry that two scans see therefore held, or waited, for the
    /// whole time between them.
    /// </summary>
    public abstract object Identity { get; }

    /// <summary>The flow that will release the resource once that flow is no longer blocked.</summary>
    public abstract FlowId Keeper { get; }

    /// <summary>The flows that this wait blocks: its keeper, and those that wait for the keeper to finish.</summary>
    public abstract IReadOnlyList<FlowId> BlockedFlows { get; }

    /// <summary>The transaction whose code holds or waits; null when there is none.</summary>
    public abstract TransactionOrigin? Transaction { get; }

    /// <summary>Whether the entry already holds the resource and is waiting for exclusive access.</summary>
    public virtual bool IsUpgrade => false;

    /// <summary>Whether the holder conflicts with this entry.</summary>
    public abstract bool ConflictsWith(GraphEntry holder);

    /// <summary>Whether this entry can be granted alongside these holders.</summary>
    public virtual bool IsCompatibleWith(IReadOnlyList<GraphEntry> holders) => !holders.Any(ConflictsWith);

    public static IEnumerable<GraphEntry> Of(ShardWaits waits) => waits.Locks.SelectMany(contended =>
        contended.Holders.Select((holder, place) => new ClaimEntry(waits.Shard, waits.Epoch, contended.Key, holder, true, place))
            .Concat(contended.Waiters.Select(
                (waiter, place) => new ClaimEntry(waits.Shard, waits.Epoch, contended.Key, waiter, false, place))));

    public static IEnumerable<GraphEntry> Of(ParticipantWaits waits) => waits.Items.SelectMany(contended =>
        contended.Holders.Select((holder, place) => new ItemEntry(waits.Participant, contended.Item, holder, true, place))
            .Concat(contended.Waiters.Select((waiter, place) => new ItemEntry(waits.Participant, contended.Item, waiter, false, place))));
}
