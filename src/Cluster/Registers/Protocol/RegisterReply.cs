namespace Cluster.Registers.Protocol;

/// <summary>The reply to one operation.</summary>
/// <param name="Kind">The outcome.</param>
/// <param name="Version">The register's current version.</param>
/// <param name="Value">The value's bytes. Null if the register is absent or this operation wrote it.</param>
/// <param name="Replica">The silo that ran the operation.</param>
/// <param name="Staleness">How old the value may be, if measured.</param>
/// <param name="Count">The value of a counter.</param>
/// <param name="Entries">The contents of a set, a map or a multi-value register.</param>
/// <param name="Seen">The version for a session to record, if a promise has raised it above the value's version.</param>
/// <param name="VersionsBehind">How many newer versions a read may have missed; null where that was not measured.</param>
/// <param name="Reason">Why the operation failed, with the remedy, where the silo knows.</param>
/// <param name="ExpiresAt">When the value expires, in Unix milliseconds.</param>
/// <param name="Vote">Set if only one replica was asked.</param>
[GenerateSerializer, Immutable, OmitDefaultMemberValues, Alias("Cluster.Registers.RegisterReply")]
internal sealed record RegisterReply(
    [property: Id(0)] RegisterReplyKind Kind,
    [property: Id(1)] RegisterVersion Version = default,
    [property: Id(2)] byte[]? Value = null,
    [property: Id(3)] string Replica = "",
    [property: Id(4)] TimeSpan? Staleness = null,
    [property: Id(5)] long Count = 0,
    [property: Id(6)] KeyValuePair<string, byte[]>[]? Entries = null,
    [property: Id(7)] RegisterVersion? Seen = null,
    [property: Id(8)] long? VersionsBehind = null,
    [property: Id(9)] string? Reason = null,
    [property: Id(10)] long? ExpiresAt = null,
    [property: Id(11)] ReplicaVote? Vote = null)
{
    public static RegisterReply Pending { get; } = new(RegisterReplyKind.Pending);

    public static RegisterReply Unknown { get; } = new(RegisterReplyKind.Unknown);

    public static RegisterReply NotKnown { get; } = new(RegisterReplyKind.NotKnown);

    public static RegisterReply TooStale { get; } = new(RegisterReplyKind.TooStale);

    public static RegisterReply ClockAhead { get; } = new(RegisterReplyKind.ClockAhead);

    public static RegisterReply NoQuorum { get; } = new(RegisterReplyKind.NoQuorum);

    /// <summary>The operation expired in the client's queue. Never sent; compare it by reference.</summary>
    public static RegisterReply NotAdmitted { get; } = new(RegisterReplyKind.NoQuorum);

    public DateTimeOffset? Expiry => ExpiresAt is { } at ? DateTimeOffset.FromUnixTimeMilliseconds(at) : null;

    public static RegisterReply Denied(string reason) => new(RegisterReplyKind.Denied, Reason: reason);
}
