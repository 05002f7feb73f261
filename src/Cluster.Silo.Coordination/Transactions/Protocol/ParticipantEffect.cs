using Cluster.Transactions.Protocol;

namespace Cluster.Silo.Transactions.Protocol;

/// <summary>An action that the host performs for a participant.</summary>
internal abstract record ParticipantEffect;

/// <summary>Send a reply to a request. The reply may be lost.</summary>
/// <param name="To">The sender that was passed in with the request.</param>
/// <param name="Reply">The reply.</param>
internal sealed record ReplyEffect(object To, ParticipantReply Reply) : ParticipantEffect;

/// <summary>
/// Send a request to another participant, and pass its reply, such as an <see cref="InquiryReply"/>, to
/// <see cref="TransactionParticipant.ReceiveReply"/>.
/// </summary>
internal sealed record AskEffect(string Participant, ParticipantRequest Request) : ParticipantEffect;

/// <summary>Send a one-way notice to another participant. The notice may be delayed or lost.</summary>
internal sealed record NotifyEffect(string Participant, AppliedRequest Request) : ParticipantEffect;

/// <summary>
/// Write <paramref name="Record"/> durably to a quorum if the register still has the stamp <paramref name="Expected"/>. If the two stamps
/// are equal, do a quorum read instead. Then call <see cref="TransactionParticipant.Synced"/>.
/// </summary>
internal sealed record SyncEffect(long Attempt, RecordStamp Expected, ParticipantRecord Record) : ParticipantEffect;

/// <summary>Notify the deadlock detector of a long lock wait.</summary>
/// <param name="IsProtected">Whether a protected session is here, so that transactions alone may form a cycle.</param>
internal sealed record SuspectEffect(bool IsProtected) : ParticipantEffect;

/// <summary>Ask the sequencer to return what it has borrowed; the request may get lost.</summary>
/// <param name="StartedAt">The start time of the waiting transaction.</param>
internal sealed record RecallEffect(long StartedAt) : ParticipantEffect;

/// <summary>
/// Set the decision register of a transaction in doubt to aborted unless it is set, and call <see cref="TransactionParticipant.Decided"/>.
/// </summary>
internal sealed record AbortDecisionEffect(TransactionId Transaction, SessionId Session) : ParticipantEffect;
