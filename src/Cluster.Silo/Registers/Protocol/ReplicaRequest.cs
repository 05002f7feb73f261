namespace Cluster.Silo.Registers.Protocol;

/// <summary>What a proposer asks of a replica.</summary>
/// <param name="Epoch">The configuration that the proposer acts under; a replica serves only its own.</param>
/// <param name="Register">The register's name.</param>
internal abstract record ReplicaRequest(long Epoch, string Register);

/// <summary>Asks for the register's state.</summary>
internal sealed record ReadRequest(long Epoch, string Register) : ReplicaRequest(Epoch, Register);

/// <summary>Stores a decided value unless a newer one is there: a plain write, or the write-back of a reader.</summary>
internal sealed record StoreRequest(long Epoch, string Register, Versioned Value) : ReplicaRequest(Epoch, Register);

/// <summary>Asks for the promise to refuse lower ballots, and for the register's state.</summary>
internal sealed record PrepareRequest(long Epoch, string Register, Ballot Ballot) : ReplicaRequest(Epoch, Register);

/// <summary>Asks to accept a proposal.</summary>
/// <param name="Epoch">See <see cref="ReplicaRequest"/>.</param>
/// <param name="Register">See <see cref="ReplicaRequest"/>.</param>
/// <param name="Proposal">What to accept.</param>
/// <param name="BaseBallot">The ballot that chose the base, by which a replica that had accepted it knows that it was chosen.</param>
/// <param name="BaseValue">
/// The base itself, for replicas that may not have it. A replica never accepts a successor of what it does not hold.
/// </param>
internal sealed record ProposeRequest(long Epoch, string Register, Proposal Proposal, Ballot? BaseBallot, Versioned? BaseValue)
    : ReplicaRequest(Epoch, Register);

/// <summary>Tells that the proposal accepted under this ballot was chosen. Nobody waits for the answer.</summary>
internal sealed record CommitRequest(long Epoch, string Register, Ballot Ballot, Carstamp Version) : ReplicaRequest(Epoch, Register);

/// <summary>A request on its way to a replica; the answer is given back with the same attempt.</summary>
internal sealed record ReplicaCall(string Replica, long Attempt, ReplicaRequest Request);

/// <summary>A replica's answer, with its epoch and the register's state after the request.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Registers.ReplicaResponse")]
internal sealed record ReplicaResponse(
    [property: Id(0)] ReplicaAnswer Answer, [property: Id(1)] long Epoch, [property: Id(2)] RegisterState State);

/// <summary>What a replica made of a request.</summary>
internal enum ReplicaAnswer
{
    Done,

    /// <summary>A higher ballot was promised. Final: this ballot is never accepted here any more.</summary>
    Outbid,

    /// <summary>A guarded proposal met a newer version. Final.</summary>
    Overtaken,

    /// <summary>The proposal's base is not here; send it along.</summary>
    BaseMissing,

    /// <summary>The replica knows a later configuration.</summary>
    StaleEpoch,

    /// <summary>The replica has not caught up under the request's configuration, or has not heard of it.</summary>
    NotServing,
}

/// <summary>What handling a message led to.</summary>
/// <param name="Response">The answer, to be held back until it may leave.</param>
/// <param name="Entries">Changes to append to the journal, in this order, before anything that a later message leads to.</param>
/// <param name="DurableThrough">
/// The answer must not leave before this many entries of the replica are durable: it tells of state that a crash could otherwise undo.
/// </param>
internal readonly record struct ReplicaResult<TResponse>(TResponse Response, JournalEntry[] Entries, long DurableThrough);

/// <summary>Which configuration a replica serves.</summary>
/// <param name="Epoch">Requests of earlier epochs are refused; 0 when the replica never was a member.</param>
/// <param name="Complete">The last epoch that it had caught up with; 0 while it is in doubt.</param>
/// <param name="Doubted">While it is in doubt, the last epoch that it had caught up with by its disk.</param>
/// <param name="Outdated">While it is in doubt, the epoch that a configuration has to exceed for it to vote again.</param>
internal readonly record struct ReplicaStanding(long Epoch, long Complete, long Doubted = 0, long Outdated = 0);
