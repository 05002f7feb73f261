namespace Cluster.Locks.Protocol;

/// <summary>A barrier, keyed by name. Calls identify the participant and the phase, so they are safe to retry.</summary>
[Alias("Cluster.Locks.IBarrierGrain")]
internal interface IBarrierGrain : IGrainWithStringKey
{
    /// <summary>Adds a participant, which must already hold its liveness lock.</summary>
    [Alias("Join"), Idempotent]
    Task<BarrierNews> JoinAsync(Guid participant, string client, int participants);

    /// <summary>
    /// Signals that the participant has finished the phase, and long-polls for the others. The signal of a withdrawn attempt is ignored.
    /// </summary>
    [Alias("Signal"), ResponseTimeout("00:00:03")]
    Task<BarrierNews> SignalAsync(Guid participant, long phase, long attempt);

    /// <summary>Withdraws the participant's signal, unless the phase has already completed.</summary>
    [Alias("Withdraw"), Idempotent]
    Task<BarrierNews> WithdrawAsync(Guid participant, long phase, long attempt);

    [Alias("Leave"), Idempotent]
    Task LeaveAsync(Guid participant);

    [Alias("Reset"), Idempotent]
    Task ResetAsync();

    /// <summary>Reports that a participant is gone, because its liveness lock became free.</summary>
    [Alias("Lost"), Idempotent]
    Task LostAsync(Guid participant);
}

/// <summary>A barrier's status as seen by one participant.</summary>
/// <param name="Standing">Whether the participant can use the barrier.</param>
/// <param name="Phase">The current phase. If it exceeds the participant's phase, that phase is complete.</param>
/// <param name="Detail">Explains why the barrier is broken or refused the participant.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Locks.BarrierNews")]
internal sealed record BarrierNews(
    [property: Id(0)] BarrierStanding Standing,
    [property: Id(1)] long Phase,
    [property: Id(2)] string? Detail = null);

/// <summary>Whether a participant can use a barrier.</summary>
internal enum BarrierStanding : byte
{
    /// <summary>The barrier is intact, and the participant is a member.</summary>
    Intact,

    /// <summary>A participant was lost, or this one is no longer a member.</summary>
    Broken,

    /// <summary>The barrier is full, or is in use with a different number of participants.</summary>
    Refused,
}
