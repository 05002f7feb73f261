using Cluster.Transactions.Protocol;

namespace Cluster.Transactions.Running;

/// <summary>What happened to a transaction in the course of a call; goes back with the call's answer.</summary>
/// <param name="Joined">Where it took part.</param>
/// <param name="Observed">What was read without locks.</param>
/// <param name="Doom">Why it can only be aborted; null if it can go on.</param>
/// <param name="IsUnfinished">A grain returned while a call of its own was under way.</param>
/// <param name="FailedCall">
/// A call that threw after it had written, in words; the transaction can't commit, whoever has caught the exception. Null if there was
/// none.
/// </param>
[GenerateSerializer, Immutable, Alias("Cluster.Transactions.Enlistments")]
internal sealed record Enlistments(
    [property: Id(0)] JoinedParticipant[] Joined,
    [property: Id(1)] ObservedItem[] Observed,
    [property: Id(2)] AbortCause? Doom,
    [property: Id(3)] bool IsUnfinished,
    [property: Id(4)] string? FailedCall = null)
{
    public static Enlistments None { get; } = new([], [], null, false);

    public bool HasWritten => Array.Exists(Joined, joined => joined.Writes);
}
