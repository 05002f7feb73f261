namespace Cluster.Locks.Protocol;

/// <summary>A barrier; the key is its name. Each call may be repeated: a participant is named, and so is the phase that it means.</summary>
[Alias("Cluster.Locks.IBarrierGrain")]
internal interface IBarrierGrain : IGrainWithStringKey
{
    /// <summary>Adds a participant, who holds the lock that tells that it lives.</summary>
    [Alias("Join"), Idempotent]
    Task<BarrierNews> JoinAsync(Guid participant, string client, int participants);

    /// <summary>
    /// The participant has reached the end of the phase. Answers when all have, or after a while. Says nothing once the attempt was
    /// withdrawn.
    /// </summary>
    [Alias("Signal"), ResponseTimeout("00:00:03")]
    Task<BarrierNews> SignalAsync(Guid participant, long phase, long attempt);

    /// <summary>The participant waits no longer, and counts as not having reached the end of the phase, unless all had by then.</summary>
    [Alias("Withdraw"), Idempotent]
    Task<BarrierNews> WithdrawAsync(Guid participant, long phase, long attempt);

    [Alias("Leave"), Idempotent]
    Task LeaveAsync(Guid participant);

    [Alias("Reset"), Idempotent]
    Task ResetAsync();

    /// <summary>The participant's lock was to be had: it is gone.</summary>
    [Alias("Lost"), Idempotent]
    Task LostAsync(Guid participant);
}

/// <summary>How a barrier stands for one participant.</summary>
/// <param name="Standing">Whether it serves the participant.</param>
/// <param name="Phase">The phase that it is in: a greater one than the participant's own means that that one is complete.</param>
/// <param name="Detail">Why not, for people.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Locks.BarrierNews")]
internal sealed record BarrierNews(
    [property: Id(0)] BarrierStanding Standing,
    [property: Id(1)] long Phase,
    [property: Id(2)] string? Detail = null);

/// <summary>Whether a barrier serves a participant.</summary>
internal enum BarrierStanding : byte
{
    /// <summary>It does.</summary>
    Whole,

    /// <summary>Somebody was lost, and it serves nobody.</summary>
    Broken,

    /// <summary>It does not serve this one: there is no place, or it does not agree on how many there are.</summary>
    Refused,
}
