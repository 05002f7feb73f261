namespace Cluster.Silo.Registers.Protocol;

/// <summary>A request from a proposer to a replica.</summary>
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
/// <param name="Proposal">The proposal.</param>
/// <param name="BaseBallot">The ballot that chose the base, by which a replica that had accepted it knows that it was chosen.</param>
/// <param name="BaseValue">
/// The base value, for replicas that may lack it. A replica accepts a successor only if it holds the base.
/// </param>
internal sealed record ProposeRequest(long Epoch, string Register, Proposal Proposal, Ballot? BaseBallot, Versioned? BaseValue)
    : ReplicaRequest(Epoch, Register)
{
    /// <summary>
    /// Whether only the proposer's own replica has promised the ballot. The receiver's promise completes the quorum, so it
    /// refuses if it knows more than that replica: a newer version, or an open proposal.
    /// </summary>
    public bool Prepares { get; init; }
}

/// <summary>Notifies a replica that the proposal accepted under this ballot was chosen. One-way.</summary>
internal sealed record CommitRequest(long Epoch, string Register, Ballot Ballot, Carstamp Version) : ReplicaRequest(Epoch, Register);

/// <summary>An outgoing request. Its response must be passed back with the same attempt number.</summary>
internal sealed record ReplicaCall(string Replica, long Attempt, ReplicaRequest Request);

/// <summary>A replica's answer, with its epoch and the register's state after the request.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Registers.ReplicaResponse")]
internal sealed record ReplicaResponse(
    [property: Id(0)] ReplicaAnswer Answer, [property: Id(1)] long Epoch, [property: Id(2)] RegisterState State)
{
    /// <summary>The replica's value, if it has accepted no successor. A value that a quorum reports so is the register's newest.</summary>
    public Versioned? Settled => Answer == ReplicaAnswer.Done && State.Open is null ? State.Current : null;
}

/// <summary>The outcome of a request at a replica.</summary>
internal enum ReplicaAnswer
{
    Done,

    /// <summary>A higher ballot was promised. Final: this ballot is never accepted here any more.</summary>
    Outbid,

    /// <summary>The replica has a newer version than the guarded proposal's base, or may have. Final.</summary>
    Overtaken,

    /// <summary>The replica lacks the proposal's base. Retry with the base value.</summary>
    BaseMissing,

    /// <summary>The replica knows a later configuration.</summary>
    StaleEpoch,

    /// <summary>The replica does not know the request's configuration, has not caught up with it, or is in doubt.</summary>
    NotServing,
}

/// <summary>The result of handling a message.</summary>
/// <param name="Response">The response, to be sent once its state is durable.</param>
/// <param name="Entries">Entries to append to the journal in order, before those of any later message.</param>
/// <param name="DurableThrough">
/// The number of entries that must be durable before the response is sent. Otherwise a crash could undo the state that it reports.
/// </param>
internal readonly record struct ReplicaResult<TResponse>(TResponse Response, JournalEntry[] Entries, long DurableThrough);

/// <summary>Which configuration a replica serves.</summary>
/// <param name="Epoch">Requests of earlier epochs are refused; 0 when the replica never was a member.</param>
/// <param name="Complete">The last epoch that it had caught up with; 0 while it is in doubt.</param>
/// <param name="Doubted">While it is in doubt, the last epoch that it had caught up with by its disk.</param>
/// <param name="Outdated">While it is in doubt, the epoch that a configuration has to exceed for it to vote again.</param>
internal readonly record struct ReplicaEpochs(long Epoch, long Complete, long Doubted = 0, long Outdated = 0);
