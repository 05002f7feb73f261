using Cluster.Transactions.Protocol;

namespace Cluster.Silo.Transactions.Protocol;

/// <remarks>
/// Lock-free reads by double collect: a reader fetches committed versions, then validates that all are still current. If so, they were all
/// current when validation began. An exclusively locked item counts as changed even before its writer prepares. The writer is serialized at
/// the moment it held all its locks, and a later transaction may already have locked an item that the writer only read, and finished.
/// </remarks>
internal sealed partial class TransactionParticipant
{
    private void Read(object from, SnapshotRequest request)
    {
        var item = _record.Items.GetValueOrDefault(request.Item);
        if (Loan.IsMark(item.Value))
        {
            Recall(request.Transaction);
            Reply(from, new SessionEndedReply(request.Transaction, _name, null, AbortCause.Overtaken));
            return;
        }

        Reply(from, new SnapshotReply(request.Transaction, _name, request.Number, request.Item, item.Value, VersionOf(request.Item)));
    }

    /// <summary>An absent item has the activation's version, because it may have been written, cleared and deleted since a read.</summary>
    private SessionId VersionOf(string item) => _record.Items.TryGetValue(item, out var known) ? known.Version : new(Epoch, 0);

    private void Check(object from, CheckRequest request)
    {
        foreach (var (item, version) in request.Versions)
        {
            if (VersionOf(item) != version || MayChangeSoon(item))
            {
                Reply(from, new VoteReply(request.Transaction, _name, null, Vote.No));
                return;
            }
        }

        AfterSync(request, () => Reply(from, new VoteReply(request.Transaction, _name, null, Vote.Yes)));
    }

    private bool MayChangeSoon(string item) => _rules.ChecksPromises && (_promised.ContainsKey(item) || _locks.IsHeldExclusively(item));
}
