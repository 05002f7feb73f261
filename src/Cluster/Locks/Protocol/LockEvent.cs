namespace Cluster.Locks.Protocol;

/// <summary>A shard's notification about a claim. A link's events are applied in order, exactly once.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Locks.LockEvent")]
internal readonly record struct LockEvent
{
    [Id(0)]
    public required LockEventKind Kind { get; init; }

    [Id(1)]
    public required long Claim { get; init; }

    /// <summary>With <see cref="LockEventKind.Granted"/> and <see cref="LockEventKind.Tokens"/>: the first token.</summary>
    [Id(2)]
    public long Token { get; init; }

    /// <summary>The number of consecutive tokens issued, starting at <see cref="Token"/>.</summary>
    [Id(3)]
    public int Tokens { get; init; }

    /// <summary>
    /// With <see cref="LockEventKind.Queued"/>: the queue position, which stays valid across activations. In the response to an upgrade:
    /// the attempt number.
    /// </summary>
    [Id(4)]
    public long Ticket { get; init; }

    [Id(5)]
    public LockReason Reason { get; init; }

    /// <summary>Human-readable detail, such as a deadlock's cycle or the reason for a break.</summary>
    [Id(6)]
    public string? Detail { get; init; }

    public override string ToString() =>
        $"{Kind} {Claim} {(Token == 0 ? "" : LockToken.Format(Token))} {(Reason == LockReason.None ? "" : Reason)}".TrimEnd();
}

internal enum LockEventKind : byte
{
    /// <summary>The claim is waiting in the queue.</summary>
    Queued,

    /// <summary>The claim or its upgrade was granted. An upgrade gets a new token.</summary>
    Granted,

    /// <summary>The claim was refused and has ended, or only its upgrade was refused.</summary>
    Refused,

    /// <summary>The claim's grant was revoked.</summary>
    Lost,

    /// <summary>The lock that the claim holds has a waiter.</summary>
    Wanted,

    /// <summary>More tokens for a holder.</summary>
    Tokens,
}

/// <summary>Why a claim was refused or lost.</summary>
internal enum LockReason : byte
{
    None,

    /// <summary>Refused: the lock is not free, and the claim does not allow waiting.</summary>
    Busy,

    /// <summary>Refused: the semaphore is in use with a different limit.</summary>
    LimitDiffers,

    /// <summary>Refused: the claim was chosen as a deadlock victim.</summary>
    Deadlock,

    /// <summary>Lost: the lease ended before the client could renew it.</summary>
    Expired,

    /// <summary>Lost: an operator broke the lock.</summary>
    Broken,
}
