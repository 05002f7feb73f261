using Cluster.Locks.Protocol;
using Cluster.Locks.Session;

namespace Cluster.Locks;

/// <summary>
/// A distributed barrier that moves a fixed number of participants through phases together. It corresponds to .NET's <c>Barrier</c>, Java's
/// <c>CyclicBarrier</c> and Curator's <c>DistributedDoubleBarrier</c>. Curator's enter is joining plus the first phase; its leave is the
/// last phase plus leaving.
/// </summary>
/// <remarks>
/// <para>No participant passes a phase until all have finished it. Signals are kept in grain storage and survive silo crashes.</para>
/// <para>A participant is lost when its process crashes or is silent for longer than the lock lease (10 s by default). This breaks the
/// barrier, so that the others do not wait forever.</para>
/// <para>The end of a phase is not all-or-nothing: a participant that is lost at that moment may have seen it although others do
/// not.</para>
/// </remarks>
/// <example><code>
/// await using var me = await cluster.Locks.Barrier("training", participants: 4).JoinAsync(cancellationToken);
/// while (await TrainAsync())
///     await me.SignalAndWaitAsync(cancellationToken: cancellationToken); // until all four are here
/// </code></example>
public sealed class ClusterBarrier
{
    private const int MaxNameLength = 400;
    private readonly LockSession _session;

    internal ClusterBarrier(LockSession session, string name, int participants)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        if (name.Length > MaxNameLength)
        {
            throw new ArgumentException(
                $"The name of a barrier may have at most {MaxNameLength} characters; this one has {name.Length}.", nameof(name));
        }
        if (participants is < 1 or > MaxParticipants)
        {
            throw new ArgumentOutOfRangeException(
                nameof(participants), participants, $"A barrier must have 1 to {MaxParticipants} participants.");
        }
        _session = session;
        Name = name;
        Participants = participants;
    }

    /// <summary>The maximum number of participants.</summary>
    public const int MaxParticipants = 1_000;

    /// <summary>Gets the name of the barrier. A lock with the same name is unrelated.</summary>
    public string Name { get; }

    /// <summary>Gets the number of participants. All users of the barrier must specify the same number.</summary>
    public int Participants { get; }

    /// <summary>Joins the barrier at its current phase, without waiting for the others. Dispose the participant to leave.</summary>
    /// <exception cref="LockRefusedException">The barrier is full, or is in use with a different number of participants.</exception>
    /// <exception cref="BarrierBrokenException">A participant was lost, and not all of the others have left yet.</exception>
    public async Task<BarrierParticipant> JoinAsync(CancellationToken cancellationToken = default)
    {
        // The liveness lock: the barrier queues for it, and acquires it when the participant is gone.
        var id = Guid.NewGuid();
        var life = await _session
            .ClaimAsync(new LockTerms(LifeLock(Name, id), LockMode.Exclusive), label: null, Timeout.InfiniteTimeSpan, cancellationToken)
            .ConfigureAwait(false);
        try
        {
            var joined = await _session.Grains.GetGrain<IBarrierGrain>(Name).JoinAsync(id, LockSession.Label, Participants)
                .WaitAsync(cancellationToken).ConfigureAwait(false);
            return joined.Standing switch
            {
                BarrierStanding.Intact => new BarrierParticipant(_session, this, id, joined.Phase, life!),
                BarrierStanding.Broken => throw new BarrierBrokenException($"The barrier {Name} is broken: {joined.Detail}."),
                _ => throw new LockRefusedException($"The barrier {Name} cannot be joined: {joined.Detail}."),
            };
        }
        catch
        {
            await LeaveAsync(id).ConfigureAwait(false);
            life!.Dispose();
            throw;
        }
    }

    /// <summary>Resets the barrier by removing all participants, which then get a <see cref="BarrierBrokenException"/>.</summary>
    public Task ResetAsync(CancellationToken cancellationToken = default) =>
        _session.Grains.GetGrain<IBarrierGrain>(Name).ResetAsync().WaitAsync(cancellationToken);

    /// <summary>Undoes a join whose response may have been lost, so that the barrier does not see a lost participant.</summary>
    private async Task LeaveAsync(Guid id)
    {
        try
        {
            await _session.Grains.GetGrain<IBarrierGrain>(Name).LeaveAsync(id).ConfigureAwait(false);
        }
        catch (Exception e) when (WaitDeadline.IsTransportFailure(e))
        {
            _session.Logger.NotLeft(e, Name);
        }
    }

    internal static string LifeLock(string barrier, Guid participant) => $"barrier:{barrier}/{participant:N}";
}
