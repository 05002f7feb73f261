using Cluster.Registers.Protocol;

namespace Cluster.Registers.Calling;

/// <summary>An operation under way, as whoever passes it on waits for its end.</summary>
/// <param name="op">The operation.</param>
/// <param name="deadline">When waiting is over, by the clock of who waits.</param>
internal sealed class RegisterCall(RegisterOp op, TimeSpan deadline)
{
    private const int Questions = 4;

    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(50);

    private readonly TaskCompletionSource<RegisterReply> _reply = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _timesNotKnown;

    public RegisterOp Op { get; private set; } = op;

    public TimeSpan Deadline => deadline;

    /// <summary>Ends with the reply; never fails.</summary>
    public Task<RegisterReply> Reply => _reply.Task;

    /// <summary>How often it was passed on.</summary>
    public int Attempts { get; set; }

    /// <summary>
    /// What sent it last: the silo that it leads to can know what no other one does. Null for an operation that was only asked about.
    /// </summary>
    public RegisterSender? SentBy { get; set; }

    /// <summary>Who was there to take it when it was sent, as far as was known.</summary>
    public object? SentTo { get; set; }

    /// <summary>How long to wait before the silo that does not know it is asked again.</summary>
    public TimeSpan Pause => FirstPause * Math.Clamp(_timesNotKnown, 1, 8);

    /// <summary>
    /// The silo that it was sent to does not know it. Returns whether to ask again after a moment: messages keep no order, so the question
    /// can have overtaken the operation, above all when the silo had stalled or has too little processor time. The silo that was there all
    /// the time will know it sooner or later; another one in its place will not.
    /// </summary>
    /// <param name="there">Who is there now.</param>
    public bool MayHaveBeenOvertaken(object? there) => ++_timesNotKnown < Questions || SentTo is null || SentTo.Equals(there);

    /// <summary>
    /// Why registers are not served, as a silo said while the operation was pending. The silo's final reply may come after the deadline.
    /// </summary>
    public string? Obstacle { get; set; }

    public RegisterOpKey Key => new(Op.Id, Op.Name, Op.Durability);

    /// <summary>Gives the operation only what is left of its time, for another try.</summary>
    public void Shorten(TimeSpan timeout) => Op = Op with { Timeout = timeout };

    public void End(RegisterReply reply) => _reply.TrySetResult(reply);

    /// <summary>Ends it without an answer: a read had no effect, and of anything else nobody knows.</summary>
    public void EndUnanswered() => End((Op.IsRead, Obstacle) switch
    {
        (true, _) => RegisterReply.NoQuorum with { Reason = Obstacle },
        (false, null) => RegisterReply.Unknown,
        (false, _) => new RegisterReply(RegisterReplyKind.NoQuorumUnknown, Reason: Obstacle),
    });
}
