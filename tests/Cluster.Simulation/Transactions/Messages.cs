using Cluster.Silo.Transactions.Protocol;
using Cluster.Simulation.Engine;
using Cluster.Transactions.Protocol;

namespace Cluster.Simulation.Transactions;

/// <summary>A reply's destination: a coordinator or a participant on a node.</summary>
internal sealed record Address(SimulatedNode Node, string? Participant);

/// <summary>A request to a participant.</summary>
internal sealed record RequestMessage(string Participant, ParticipantRequest Request, string? Asker);

/// <summary>An answer, to a coordinator or to the participant that asked.</summary>
internal sealed record ReplyMessage(string? Asker, ParticipantReply Reply);

/// <summary>A declared transaction, for a sequencer.</summary>
/// <param name="Caller">Identifies the caller among those on its node.</param>
/// <param name="Session">The caller's session; 0 for none.</param>
/// <param name="Acknowledgement">The transactions that the caller will not resend.</param>
/// <param name="Request">The transaction.</param>
internal sealed record DeclaredMessage(long Caller, long Session, DeclaredAcknowledgement Acknowledgement, DeclaredRequest Request);

/// <summary>The result of a declared transaction.</summary>
internal sealed record DeclaredAnswer(long Caller, DeclaredResult Result);

/// <summary>A participant asks a sequencer to return borrowed state.</summary>
internal sealed record RecallMessage(long StartedAt);
