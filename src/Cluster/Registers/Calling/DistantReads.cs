using Cluster.Registers.Protocol;

namespace Cluster.Registers.Calling;

/// <summary>
/// Halves the time of a strong read for a client that is far from the silos. While the register's home asks a quorum, the client asks one
/// itself, and takes its answer if it agrees. A client that is near, or busy, sends no such messages. Thread-safe.
/// </summary>
/// <param name="ask">Sends a read as a vote to a silo, or to the register's home for null. Returns null if it has no route there.</param>
/// <param name="time">The clock.</param>
internal sealed class DistantReads(Func<string?, RegisterOp, Task<RegisterReply>?> ask, TimeProvider time)
{
    /// <summary>A client counts as distant after this many slow reads without a fast one.</summary>
    public const int Samples = 16;

    private const int MaxRunning = 8;

    /// <summary>One read this fast shows that a round trip costs less than the further messages.</summary>
    private static readonly TimeSpan Near = TimeSpan.FromMilliseconds(2);

    private readonly string[]?[] _quorums = new string[]?[RegisterShards.Count];
    private volatile bool _isNear;
    private int _slowReads;
    private int _running;

    /// <summary>Returns the reply to an operation that has just been sent to its home.</summary>
    public Task<RegisterReply> ReplyTo(RegisterCall call) =>
        !_isNear && call.Op is { Kind: RegisterOpKind.Read, Level: ConsistencyKind.Strong, Promise: null } ? ReadAsync(call) : call.Reply;

    private async Task<RegisterReply> ReadAsync(RegisterCall call)
    {
        var asksReplicas = Interlocked.Increment(ref _running) <= MaxRunning && Volatile.Read(ref _slowReads) >= Samples;
        var fromHome = MeasureAsync(call.Reply);
        var voting = asksReplicas ? VoteAsync(call.Op) : Task.FromResult<RegisterReply?>(null);
        await Task.WhenAny(voting, (Task)fromHome).ConfigureAwait(false);
        var agreed = voting.IsCompleted ? await voting.ConfigureAwait(false) : null;
        return agreed ?? await fromHome.ConfigureAwait(false);
    }

    private async Task<RegisterReply> MeasureAsync(Task<RegisterReply> reading)
    {
        var began = time.GetTimestamp();
        var reply = await reading.ConfigureAwait(false);
        var isDone = reply.Kind == RegisterReplyKind.Done;
        Interlocked.Decrement(ref _running);
        if (isDone && time.GetElapsedTime(began) < Near)
            _isNear = true;
        else if (isDone && _slowReads < Samples)
            Interlocked.Increment(ref _slowReads);
        return reply;
    }

    private async Task<RegisterReply?> VoteAsync(RegisterOp op)
    {
        IEnumerable<string?> voters = Volatile.Read(ref _quorums[op.Shard]) ?? new string?[1];
        var votes = await Task.WhenAll(voters.Select(silo => ask(silo, op)).OfType<Task<RegisterReply>>()).ConfigureAwait(false);
        Volatile.Write(ref _quorums[op.Shard], Array.Find(votes, reply => reply.Vote is not null)?.Vote!.Quorum);
        return ReplicaVote.FindAgreed(votes);
    }
}
