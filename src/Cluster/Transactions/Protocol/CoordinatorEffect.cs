namespace Cluster.Transactions.Protocol;

/// <summary>An action that the coordinator's host must perform.</summary>
internal abstract record CoordinatorEffect;

/// <summary>Sends a request to a participant. The request may be lost.</summary>
/// <param name="Participant">The recipient.</param>
/// <param name="Request">The request.</param>
/// <param name="IsRepeated">Whether this is a retry of an unanswered request. The participant may have moved.</param>
internal sealed record SendEffect(string Participant, ParticipantRequest Request, bool IsRepeated = false) : CoordinatorEffect;

/// <summary>
/// Sets the decision register unless it is already set, and passes its value to <see cref="TransactionCoordinator.Decided"/>.
/// </summary>
internal sealed record SetDecisionEffect(TransactionId Transaction, Decision Decision) : CoordinatorEffect;

/// <summary>Reports the result of an operation.</summary>
internal sealed record OperationDoneEffect(int Operation, byte[]? Value) : CoordinatorEffect;

/// <summary>Reports the outcome to the caller. Emitted once.</summary>
internal sealed record OutcomeEffect(TransactionOutcome Outcome, AbortCause? Cause) : CoordinatorEffect;
