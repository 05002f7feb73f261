using Cluster.Transactions.Protocol;

namespace Cluster.Transactions.Running;

/// <summary>The combined vote of the non-grain participants.</summary>
/// <param name="Vote">No if any voted no; otherwise yes if any voted yes; otherwise read-only.</param>
/// <param name="Cause">The cause of a no vote.</param>
/// <param name="Failure">
/// The exception for a no vote. The caller gets it immediately if it is permanent (<see cref="AbortCause.Requested"/>), and otherwise when
/// no time is left for retries.
/// </param>
internal sealed record OuterVote(TransactionVote Vote, AbortCause? Cause = null, Exception? Failure = null);
