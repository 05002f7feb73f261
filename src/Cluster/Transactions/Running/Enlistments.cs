using Cluster.Transactions.Protocol;

namespace Cluster.Transactions.Running;

/// <summary>The transactional work done during a call. Returned with the call's response.</summary>
/// <param name="Joined">The participants that joined.</param>
/// <param name="Observed">The items that were read without locks.</param>
/// <param name="AbortCause">The reason why the transaction must abort, or null if it can continue.</param>
/// <param name="IsUnfinished">Whether a grain returned while one of its own calls was pending.</param>
/// <param name="FailedCall">
/// Describes a call that threw after writing, or is null. Such a call prevents the commit even if its exception was caught.
/// </param>
[GenerateSerializer, Immutable, Alias("Cluster.Transactions.Enlistments")]
internal sealed record Enlistments(
    [property: Id(0)] JoinedParticipant[] Joined,
    [property: Id(1)] ObservedItem[] Observed,
    [property: Id(2)] AbortCause? AbortCause,
    [property: Id(3)] bool IsUnfinished,
    [property: Id(4)] string? FailedCall = null)
{
    public static Enlistments None { get; } = new([], [], null, false);

    public bool HasWritten => Array.Exists(Joined, joined => joined.Writes);
}
