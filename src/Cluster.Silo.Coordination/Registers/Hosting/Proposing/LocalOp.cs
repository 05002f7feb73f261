using Cluster.Registers;
using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Promises;
using Cluster.Silo.Registers.Protocol;

namespace Cluster.Silo.Registers.Hosting;

/// <summary>A client's strong operation that runs on a proposer of this silo.</summary>
/// <param name="op">The operation.</param>
/// <param name="deadline">When the operation times out, on the silo's monotonic clock.</param>
/// <param name="silo">This silo's name.</param>
/// <param name="time">The clock for value expiry.</param>
internal sealed class LocalOp(RegisterOp op, TimeSpan deadline, string silo, TimeProvider time)
{
    private readonly TaskCompletionSource<RegisterReply> _reply = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private OpBatch? _batch;

    public RegisterOp Op => op;

    public TimeSpan Deadline => deadline;

    public Task<RegisterReply> Reply => _reply.Task;

    /// <summary>A synchronous completion callback, for callers that do not await <see cref="Reply"/>.</summary>
    public Action<RegisterReply>? OnCompleted { get; init; }

    /// <summary>The proposer's state for this operation. Null until it starts.</summary>
    public RegisterOperation? Operation { get; private set; }

    /// <summary>Whether it waits for earlier operations on the register or for a configuration.</summary>
    public bool IsWaiting => Ended is null && Operation?.IsBegun != true;

    /// <summary>
    /// The content whose promise blocks the operation, or null. A blocked operation has had no effect and restarts once the promise is
    /// settled.
    /// </summary>
    public RegisterContent? BlockingContent { get; private set; }

    /// <summary>The proposed change, if another proposer preempted it and its outcome must be traced. Otherwise null.</summary>
    public ProposedChange? PreemptedChange { get; private set; }

    /// <summary>
    /// Whether the operation is blocked outside the proposer; see <see cref="BlockingContent"/> and <see cref="PreemptedChange"/>.
    /// </summary>
    public bool IsBlocked => BlockingContent is not null || PreemptedChange is not null;

    /// <summary>Submits the operation to the proposer. Calls <paramref name="ended"/> when it completes or is blocked.</summary>
    public void Begin(RegisterProposer proposer, Action<LocalOp> ended)
    {
        void Completed(RegisterOperation operation)
        {
            if (operation.PreemptedChange is { } change)
            {
                PreemptedChange = change;
                ended(this);
                return;
            }

            if (operation is { Outcome: RegisterOutcome.Done, Changed: false, Result: { Value: not null } found } && !IsPromiseOperation)
            {
                var content = RegisterContent.Of(found);
                if (PromisedRegister.Standard.IsBlocked(content, op.IsRead, op.Promise))
                {
                    BlockingContent = content;
                    ended(this);
                    return;
                }

                if (op.IsRead && StoredValue.HasEnded(content.Stored, time.GetUtcNow()))
                {
                    // Turn the expiry into a deletion with its own version. The value is then absent for all readers, regardless of their
                    // clocks.
                    Operation = proposer.Update(current => current.Version == found.Version ? new RegisterChange(null) : null, Completed);
                    return;
                }
            }

            End(ToReply(operation));
            ended(this);
        }

        (BlockingContent, PreemptedChange) = (null, null);
        Operation = op.Kind switch
        {
            RegisterOpKind.Read => proposer.Read(Completed, op.MaxVersions ?? 0),
            RegisterOpKind.Write => proposer.Update(Write(), Completed),
            RegisterOpKind.CompareAndSet => proposer.Update(CompareAndSet(proposer), Completed),
            RegisterOpKind.Promise => proposer.Update(Promise(), Completed),
            RegisterOpKind.Settle =>
                proposer.Update(current => PromisedRegister.Standard.Settle(current, op.Promise!, op.IsCommitted), Completed),
            RegisterOpKind.Decide => proposer.Update(Decide, Completed),
            RegisterOpKind.Forget => proposer.Update(Forget, Completed),
            _ => throw new InvalidOperationException($"There is no strong operation of kind {op.Kind}."),
        };
    }

    /// <summary>The final reply. Null until the operation completes.</summary>
    public RegisterReply? Ended { get; private set; }

    public void End(RegisterReply reply)
    {
        Ended = reply;
        if (_reply.TrySetResult(reply))
            OnCompleted?.Invoke(reply);
        Interlocked.Exchange(ref _batch, null)?.Signal();
    }

    /// <summary>Completes an operation that was preempted.</summary>
    /// <param name="isChosen">Whether its change was chosen, or null if that cannot be determined.</param>
    /// <returns>False if the operation had no effect and may be restarted.</returns>
    public bool TryEndPreempted(bool? isChosen)
    {
        // An operation that changed nothing is safe to restart.
        if (isChosen == false || !Operation!.Tentative.Changed)
            return false;
        if (isChosen == true)
            Operation.MarkChosen();
        End(ToReply(Operation));
        return true;
    }

    /// <summary>Signals the batch when the operation completes, or immediately if it already has.</summary>
    public void SignalTo(OpBatch batch)
    {
        Interlocked.Exchange(ref _batch, batch);

        // The operation may complete concurrently. Only the thread that clears _batch signals.
        if (_reply.Task.IsCompleted)
            Interlocked.Exchange(ref _batch, null)?.Signal();
    }

    /// <summary>Whether the operation settles, decides or forgets a promise. Promises never block such an operation.</summary>
    private bool IsPromiseOperation => op.Kind is RegisterOpKind.Settle or RegisterOpKind.Decide or RegisterOpKind.Forget;

    private byte[]? Stored() => StoredValue.Wrap(op.Value, StoredValue.EndAfter(op.TimeToLive, time));

    private Func<Versioned, RegisterChange?> Write()
    {
        var stored = Stored();
        return current => PromisedRegister.Standard.Write(current, _ => stored);
    }

    private Func<Versioned, RegisterChange?> CompareAndSet(RegisterProposer proposer)
    {
        var stored = Stored();
        return current => MaySkip(current) && PromisedRegister.CompareAndSet(current, IsExpected, stored) is { } change
            ? change with { SkippedVersions = op.SkippedVersions }
            : null;

        // A sweep or an aborted transaction makes the next version jump.
        bool MaySkip(Versioned current) => op.SkippedVersions == 0
            || proposer.Successor(current.Version).ToVersion() == op.Expected with { Step = op.Expected.Step + 1 };
    }

    private Func<Versioned, RegisterChange?> Promise()
    {
        var stored = Stored();
        return current => PromisedRegister.Standard.Promise(current, op.Promise!, content => op.ExpectsAny || IsExpected(content), stored);
    }

    private RegisterChange? Decide(Versioned current) =>
        DecisionRegisters.Find(Table(current), op.Promise!) is null
            ? new RegisterChange(StoredValue.Wrap(DecisionRegisters.With(Table(current), op.Promise!, op.IsCommitted), null))
            : null;

    private RegisterChange? Forget(Versioned current) =>
        DecisionRegisters.Without(Table(current), op.Promise!) is { } smaller ? new RegisterChange(StoredValue.Wrap(smaller, null)) : null;

    private byte[]? Table(Versioned held) => StoredValue.Unwrap(held.Value, time.GetUtcNow());

    private bool IsExpected(RegisterContent current)
    {
        var isAbsent = current.Stored is null || StoredValue.HasEnded(current.Stored, time.GetUtcNow());
        if (op.ExpectedValue is { } value && !value.AsSpan().SequenceEqual(StoredValue.Unwrap(current.Stored, time.GetUtcNow())))
            return false;

        return op.Expected == RegisterVersion.None
            ? isAbsent
            : current.Version.ToVersion() == op.Expected && (current.Stored is null || !isAbsent);
    }

    private RegisterReply ToReply(RegisterOperation operation)
    {
        if (operation.Outcome != RegisterOutcome.Done)
            return op.IsRead ? RegisterReply.NoQuorum : RegisterReply.Unknown;
        var result = operation.Result!;
        if (op.Kind == RegisterOpKind.Decide)
            return new RegisterReply(RegisterReplyKind.Done, result.Version.ToVersion(), Table(result), silo, TimeSpan.Zero);
        var content = RegisterContent.Of(result);
        var isDone = op.IsRead || operation.Changed || IsPromiseOperation
            || (op.Kind == RegisterOpKind.Promise && content.Pending?.Promise == op.Promise);
        var value = operation.Changed ? null : StoredValue.Unwrap(content.Stored, time.GetUtcNow());
        var behind = operation.VersionsBehind;
        return new RegisterReply(
            isDone ? RegisterReplyKind.Done : RegisterReplyKind.Mismatch, content.Version.ToVersion(), value, silo,
            behind == 0 ? TimeSpan.Zero : null, VersionsBehind: behind, ExpiresAt: StoredValue.EndMilliseconds(content.Stored));
    }
}
