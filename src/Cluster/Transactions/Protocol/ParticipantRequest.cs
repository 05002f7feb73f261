namespace Cluster.Transactions.Protocol;

/// <summary>A request to a participant. Any request may be retried, duplicated or delayed.</summary>
/// <param name="Transaction">The attempt that the request belongs to.</param>
internal abstract record ParticipantRequest(TransactionId Transaction);

/// <summary>Reads or writes an item, when the lock is granted.</summary>
/// <param name="Transaction">See <see cref="ParticipantRequest"/>.</param>
/// <param name="Session">Null until the coordinator knows the session, in which case the request may begin one.</param>
/// <param name="Number">Counts the operations of the transaction at this participant, from 1.</param>
/// <param name="Item">The item's name.</param>
/// <param name="Access">The access mode.</param>
/// <param name="Value">The value to write.</param>
internal sealed record OperationRequest(
    TransactionId Transaction, SessionId? Session, int Number, string Item, Access Access, byte[]? Value)
    : ParticipantRequest(Transaction)
{
    /// <summary>Whether the sender prepares without delay, so that even a briefly idle session indicates a lost coordinator.</summary>
    public bool IsBrief { get; init; }

    /// <summary>
    /// Whether the sender is a sequencer that can find the value of a lent item. Other senders wait until the item is returned.
    /// </summary>
    public bool CanBorrow { get; init; }

    /// <summary>Where the transaction's code runs, for finding deadlocks.</summary>
    public TransactionOrigin? Origin { get; init; }
}

/// <summary>Asks a read-only participant whether its reads are still valid. After a yes vote, the values may change.</summary>
internal sealed record ValidateRequest(TransactionId Transaction, SessionId Session, int Operations) : ParticipantRequest(Transaction);

/// <summary>Asks a participant to prepare. A yes vote is a durable promise to commit on request.</summary>
/// <param name="Transaction">See <see cref="ParticipantRequest"/>.</param>
/// <param name="Session">The session.</param>
/// <param name="Operations">The number of operations that the participant must have received.</param>
/// <param name="Rule">How the decision is made.</param>
/// <param name="Writers">
/// The participants that prepare. With more than two, only the last gets the full list. Each other writer gets itself and the last, which
/// it queries when in doubt. A sole writer under <see cref="DecisionRule.ByVotes"/> commits immediately.
/// </param>
/// <param name="Values">Additional writes to items that are locked for update, or null.</param>
/// <param name="HasAllWriters">Whether <paramref name="Writers"/> is the full list.</param>
internal sealed record PrepareRequest(
    TransactionId Transaction, SessionId Session, int Operations, DecisionRule Rule, IReadOnlyList<ParticipantSession> Writers,
    IReadOnlyDictionary<string, byte[]?>? Values = null, bool HasAllWriters = true) : ParticipantRequest(Transaction);

/// <summary>Notifies a participant that the transaction is committed.</summary>
/// <param name="Transaction">See <see cref="ParticipantRequest"/>.</param>
/// <param name="Session">The session.</param>
/// <param name="IsAwaited">
/// Whether the sender waits for an <see cref="AppliedReply"/>. When the votes decide, the coordinator does not wait and never asks about
/// the transaction again. The writers then determine among themselves when they can forget the commit.
/// </param>
internal sealed record CommitRequest(TransactionId Transaction, SessionId Session, bool IsAwaited) : ParticipantRequest(Transaction);

/// <summary>Notifies another writer that the sender has durably applied the transaction and will never ask about it again.</summary>
/// <param name="Transaction">See <see cref="ParticipantRequest"/>.</param>
/// <param name="Session">The recipient's session.</param>
/// <param name="Writer">The sender.</param>
/// <param name="IsAcknowledged">Whether the coordinator has announced the commit, and so will not ask again either.</param>
internal sealed record AppliedRequest(TransactionId Transaction, SessionId Session, string Writer, bool IsAcknowledged)
    : ParticipantRequest(Transaction)
{
    /// <summary>Whether the sender retains so many commits that it needs prompt confirmation that they are applied.</summary>
    public bool IsUrgent { get; init; }
}

/// <summary>Notifies a participant that the transaction is definitely aborted. Ends even a prepared session.</summary>
internal sealed record AbortRequest(TransactionId Transaction, SessionId Session) : ParticipantRequest(Transaction);

/// <summary>
/// Notifies a participant that a session will not be used again. The sender may know the session only from a late response, so a prepared
/// session is not affected.
/// </summary>
/// <param name="Transaction">See <see cref="ParticipantRequest"/>.</param>
/// <param name="Session">Null when the sender never learned it.</param>
internal sealed record AbandonRequest(TransactionId Transaction, SessionId? Session) : ParticipantRequest(Transaction);

/// <summary>Asks another participant for a session's state. If it has not prepared when it responds, it never will.</summary>
internal sealed record InquiryRequest(TransactionId Transaction, SessionId Session) : ParticipantRequest(Transaction);

/// <summary>Reads an item's committed value without a lock.</summary>
internal sealed record SnapshotRequest(TransactionId Transaction, int Number, string Item) : ParticipantRequest(Transaction);

/// <summary>
/// Checks that the versions read earlier are still current and that no prepared transaction writes them. If all participants confirm this,
/// all versions were current at the time of the first check.
/// </summary>
internal sealed record CheckRequest(TransactionId Transaction, IReadOnlyDictionary<string, SessionId> Versions)
    : ParticipantRequest(Transaction);
