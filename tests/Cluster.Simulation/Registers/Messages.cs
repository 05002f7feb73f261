using Cluster.Silo.Registers.Protocol;

namespace Cluster.Simulation.Registers;

/// <summary>A proposer's request to a replica.</summary>
internal sealed record CallMessage(long Proposer, ReplicaCall Call);

/// <summary>A replica's answer to a proposer.</summary>
internal sealed record AnswerMessage(long Proposer, string Replica, long Attempt, ReplicaResponse Response);

/// <summary>Notifies a silo that it is a member of a configuration.</summary>
internal sealed record JoinMessage(ReplicaConfiguration Configuration);

/// <summary>Reports that a member has durably caught up in a configuration.</summary>
internal sealed record JoinedMessage(string Replica, long Epoch);

/// <summary>Reports that a member has restarted and needs a configuration later than this epoch.</summary>
internal sealed record OutdatedMessage(long Epoch);

internal sealed record FetchMessage(FetchRequest Request);

internal sealed record FetchAnswerMessage(string Replica, FetchRequest Request, FetchResponse Response);

/// <summary>Requests a silo's configuration state after the configuration record was lost.</summary>
internal sealed record AskStandingMessage(long Question);

/// <summary>A replica's epochs, and the newest configuration that its silo has saved.</summary>
internal sealed record StandingMessage(long Question, FoundReplica Replica, ReplicaConfiguration? Kept);
