using Cluster.Locks.Protocol;
using Cluster.Silo.Locks.Deadlocks;
using Cluster.Silo.Transactions.Protocol;
using Cluster.Transactions.Protocol;

namespace Cluster.Simulation.Deadlocks;

/// <summary>A call to a participant.</summary>
internal sealed record ItemCall(string Participant, ParticipantRequest Request);

/// <summary>Notifies the detector that a lock owner has been waiting in a shard for some time.</summary>
internal sealed record SuspectShard(int Shard);

/// <summary>Notifies the detector that a transaction has been waiting for an item for some time.</summary>
internal sealed record SuspectItems;

/// <summary>Requests a shard's waiters.</summary>
internal sealed record ShardQuestion(int Round, int Shard);

internal sealed record ShardAnswer(int Round, ShardWaits Waits);

/// <summary>Requests a silo's item waiters.</summary>
internal sealed record ItemsQuestion(int Round);

internal sealed record ItemsAnswer(int Round, ParticipantWaits[] Waits);

/// <summary>Asks a client which of these claims and attempts are still active.</summary>
internal sealed record StandingQuestion(int Round, ClaimEntry[] Claims, TransactionId[] Attempts);

internal sealed record StandingAnswer(int Round, ClaimEntry[] Standing, TransactionId[] Running);

/// <summary>Asks a shard to refuse the victim's claim.</summary>
internal sealed record Refusal(ClaimEntry Victim, string Cycle);
