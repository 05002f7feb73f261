using Cluster.Client;
using Cluster.Registers.Protocol;

namespace Cluster.Registers.Calling;

/// <summary>An operation in flight, as tracked by the client or silo that sent it.</summary>
/// <param name="op">The operation.</param>
/// <param name="deadline">When the operation times out, on the sender's clock.</param>
internal class RegisterCall(RegisterOp op, TimeSpan deadline)
{
    private const int MaxPolls = 4;

    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(50);

    private readonly TaskCompletionSource<RegisterReply> _reply = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Admission? _admission;
    private long _admittedAt;
    private int _timesNotKnown;

    public RegisterOp Op { get; private set; } = op;

    public TimeSpan Deadline => deadline;

    /// <summary>Completes with the reply. Never faults.</summary>
    public Task<RegisterReply> Reply => _reply.Task;

    /// <summary>The number of times that the operation was sent.</summary>
    public int Attempts { get; set; }

    /// <summary>
    /// The most recent sender, whose silo may be the only one to know the outcome. Null if this call only polls for an outcome.
    /// </summary>
    public RegisterSender? SentBy { get; set; }

    /// <summary>The route's destination when the operation was sent, if known.</summary>
    public object? SentTo { get; set; }

    /// <summary>The delay before the next poll of a silo that has no record of the operation.</summary>
    public TimeSpan Pause => FirstPause * Math.Clamp(_timesNotKnown, 1, 8);

    /// <summary>
    /// Returns whether to poll again after the destination reported no record of the operation. Messages are unordered, so a poll can
    /// overtake the operation, especially if the silo stalled or is short of CPU. The original silo will eventually receive the operation,
    /// but a replacement will not.
    /// </summary>
    /// <param name="there">The route's current destination.</param>
    public bool MayHaveBeenOvertaken(object? there) => ++_timesNotKnown < MaxPolls || SentTo is null || SentTo.Equals(there);

    /// <summary>
    /// Why registers are not served, as a silo said while the operation was pending. The silo's final reply may come after the deadline.
    /// </summary>
    public string? UnavailableReason { get; set; }

    public RegisterOpKey Key => new(Op.Id, Op.Name, Op.Durability);

    /// <summary>Reduces the operation's timeout to its remaining time, for a retry.</summary>
    public void Shorten(TimeSpan timeout) => Op = Op with { Timeout = timeout };

    public void End(RegisterReply reply)
    {
        if (!_reply.TrySetResult(reply) || _admission is null)
            return;
        _admission.EndMeasuring(_admittedAt);
        _admission.Leave();
    }

    /// <summary>Records that the operation has a turn, which it returns when it ends.</summary>
    public RegisterCall Admitted(Admission admission)
    {
        (_admission, _admittedAt) = (admission, admission.BeginMeasuring());
        return this;
    }

    /// <summary>Fails the call for lack of a response. A read had no effect; any other outcome is unknown.</summary>
    public void EndUnanswered() => End((Op.IsRead, UnavailableReason) switch
    {
        (true, _) => RegisterReply.NoQuorum with { Reason = UnavailableReason },
        (false, null) => RegisterReply.Unknown,
        (false, _) => new RegisterReply(RegisterReplyKind.NoQuorumUnknown, Reason: UnavailableReason),
    });
}
