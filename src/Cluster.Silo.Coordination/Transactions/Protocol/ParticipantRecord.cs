using Cluster.Transactions.Protocol;

namespace Cluster.Silo.Transactions.Protocol;

/// <summary>
/// A participant's durable state: one strong register, updated by compare-and-set on its stamp. An activation takes over by writing the
/// next epoch, which makes all further writes of earlier activations fail. An activation's promises and refusals therefore remain valid for
/// its successors.
/// </summary>
internal sealed record ParticipantRecord
{
    public static ParticipantRecord Empty { get; } = new();

    public RecordStamp Stamp { get; init; }

    public ArrayMap<string, CommittedItem> Items { get; init; }

    public ArrayMap<SessionId, PreparedTransaction> Prepared { get; init; }

    /// <summary>
    /// A commit is retained until every other writer has applied it durably, and the coordinator knows the outcome or has timed out.
    /// </summary>
    public ArrayMap<SessionId, CommittedTransaction> Committed { get; init; }

    /// <summary>The highest session whose commit was forgotten without the coordinator's acknowledgment.</summary>
    public SessionId ForgottenThrough { get; init; }

    /// <summary>Whether the record has no value, and nothing that another party could ask about.</summary>
    public bool IsBlank => (Prepared.IsEmpty, Committed.IsEmpty) is (true, true)
        && ForgottenThrough == default
        && Items.Values.All(item => item.Value is null);

    /// <summary>Returns the record that a new activation writes over this one to take ownership.</summary>
    /// <param name="owner">The activation's unique ID.</param>
    /// <param name="floor">The new epoch is above this one, too.</param>
    public ParticipantRecord TakeOver(long owner, long floor = 0) =>
        this with { Stamp = new RecordStamp(Math.Max(Stamp.Epoch, floor) + 1, owner, 0) };

    public ParticipantRecord Prepare(PreparedTransaction prepared) => this with { Prepared = Prepared.With(prepared.Session, prepared) };

    public ParticipantRecord Abort(SessionId session) => this with { Prepared = Prepared.Without(session) };

    /// <summary>Applies a transaction's writes.</summary>
    /// <param name="prepared">The transaction.</param>
    /// <param name="remembers">Whether to retain the commit for later inquiries.</param>
    /// <param name="isAcknowledged">Whether the coordinator knows the outcome.</param>
    public ParticipantRecord Commit(PreparedTransaction prepared, bool remembers, bool isAcknowledged)
    {
        var items = Items;
        foreach (var (item, value) in prepared.Writes)
            items = items.With(item, new CommittedItem(value, prepared.Session));
        return this with
        {
            Items = items,
            Prepared = Prepared.Without(prepared.Session),
            Committed = remembers
                ? Committed.With(
                    prepared.Session, new CommittedTransaction(prepared.Transaction, prepared.Session, prepared.Writers, isAcknowledged))
                : Committed,
        };
    }

    /// <summary>Records that the coordinator knows the outcome and will not ask again.</summary>
    public ParticipantRecord Acknowledge(CommittedTransaction committed) =>
        this with { Committed = Committed.With(committed.Session, committed with { IsAcknowledged = true }) };

    public ParticipantRecord Forget(SessionId session) => this with { Committed = Committed.Without(session) };

    /// <summary>Forgets an unacknowledged commit. If the coordinator asks later, it gets an unknown outcome.</summary>
    public ParticipantRecord ForgetUnacknowledged(SessionId session) =>
        Forget(session) with { ForgottenThrough = session > ForgottenThrough ? session : ForgottenThrough };
}
