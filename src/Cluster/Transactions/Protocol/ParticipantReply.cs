namespace Cluster.Transactions.Protocol;

/// <summary>A participant's response about a session.</summary>
internal abstract record ParticipantReply(TransactionId Transaction, string Participant, SessionId? Session);

/// <summary>The result of an operation.</summary>
internal sealed record OperationReply(TransactionId Transaction, string Participant, SessionId? Session, int Number, byte[]? Value)
    : ParticipantReply(Transaction, Participant, Session);

/// <summary>The session ended without preparing, so the attempt must abort.</summary>
internal sealed record SessionEndedReply(TransactionId Transaction, string Participant, SessionId? Session, AbortCause Cause)
    : ParticipantReply(Transaction, Participant, Session);

/// <summary>The response to a validate or prepare request. A no vote may include a cause.</summary>
internal sealed record VoteReply(TransactionId Transaction, string Participant, SessionId? Session, Vote Vote, AbortCause? Cause = null)
    : ParticipantReply(Transaction, Participant, Session);

/// <summary>The participant has durably applied the transaction.</summary>
internal sealed record AppliedReply(TransactionId Transaction, string Participant, SessionId? Session)
    : ParticipantReply(Transaction, Participant, Session);

internal sealed record InquiryReply(TransactionId Transaction, string Participant, SessionId? Session, InquiryResult Result)
    : ParticipantReply(Transaction, Participant, Session);

/// <summary>An item's committed value and version.</summary>
internal sealed record SnapshotReply(
    TransactionId Transaction, string Participant, int Number, string Item, byte[]? Value, SessionId Version)
    : ParticipantReply(Transaction, Participant, null);
