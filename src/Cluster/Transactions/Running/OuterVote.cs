using Cluster.Transactions.Protocol;

namespace Cluster.Transactions.Running;

/// <summary>What those who are no grains have answered together.</summary>
/// <param name="Vote">No if any said so; yes if any has promised something; otherwise they only read.</param>
/// <param name="Cause">With a no: why.</param>
/// <param name="Failure">
/// With a no: what is to be told to the caller, at once if it will never be another answer (<see cref="AbortCause.Requested"/>), or else
/// when the time for other attempts is over.
/// </param>
internal sealed record OuterVote(TransactionVote Vote, AbortCause? Cause = null, Exception? Failure = null);
