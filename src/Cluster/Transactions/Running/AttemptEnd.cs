using Cluster.Transactions.Protocol;

namespace Cluster.Transactions.Running;

/// <summary>The result of an attempt.</summary>
/// <param name="Outcome">The outcome. If the code threw, committed means only that it read a consistent snapshot.</param>
/// <param name="Cause">The cause of an abort.</param>
/// <param name="Result">The code's return value.</param>
/// <param name="Failure">The exception from the code or from a participant.</param>
internal sealed record AttemptEnd<TResult>(TransactionOutcome Outcome, AbortCause? Cause, TResult? Result, Exception? Failure);
