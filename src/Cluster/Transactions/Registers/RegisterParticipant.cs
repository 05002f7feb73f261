using Cluster.Registers;
using Cluster.Registers.Protocol;
using Cluster.Registers.Typing;
using Cluster.Transactions.Protocol;
using Cluster.Transactions.Running;

namespace Cluster.Transactions.Registers;

/// <summary>Represents all registers of one attempt as a single participant in the coordinator's process. Thread-safe.</summary>
internal sealed class RegisterParticipant(ClusterRegisters registers, RegisterPromise promise, TimeProvider time) : IBuiltInParticipant
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);
    private readonly Lock _gate = new();
    private readonly RegisterWork _work = new();
    private readonly Dictionary<string, RegisterReply> _read = new(StringComparer.Ordinal);
    private readonly Dictionary<string, RegisterVersion> _versions = new(StringComparer.Ordinal);
    private readonly HashSet<string> _used = new(StringComparer.Ordinal);
    private readonly List<LockRequirement> _required = [];
    private TransactionOutbox? _outbox;

    public string Name => "registers";

    public Exception? Refusal { get; private set; }

    public Exception? RefusalCause => null;

    /// <summary>The display names of the registers and locks used. Omits the internal registers for fences and messages.</summary>
    public IReadOnlyList<string> Names
    {
        get
        {
            lock (_gate)
            {
                return
                [
                    .. _used.Where(register => !ReservedNames.Has(register)).Select(register => $"register {register}"),
                    .. _required.Select(requirement => $"lock {requirement.Lock}").Distinct(StringComparer.Ordinal),
                ];
            }
        }
    }

    /// <summary>Whether any register is written. If none is, this participant does not need the decision.</summary>
    public bool Writes
    {
        get
        {
            lock (_gate)
                return _work.Writes;
        }
    }

    /// <summary>The register that made <see cref="PrepareAsync"/> vote no.</summary>
    public string? Conflict
    {
        get
        {
            lock (_gate)
                return _work.Conflict;
        }
    }

    /// <summary>
    /// Reads a register, or returns the value that the transaction already wrote or read. Reads are validated before the commit.
    /// </summary>
    public async ValueTask<RegisterValue<T>> ReadAsync<T>(string register, CancellationToken cancellationToken)
    {
        await FetchAsync(register, cancellationToken).ConfigureAwait(false);
        return registers.Value<T>(Current(register), null);
    }

    /// <summary>Runs a read, a write or a compare-and-set on the transaction's view of a register.</summary>
    public async Task<RegisterReply> ExecuteAsync(RegisterOp op, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        if (op.Kind != RegisterOpKind.Write)
            await FetchAsync(op.Name, cancellationToken).ConfigureAwait(false);
        lock (_gate)
        {
            if (op.Kind == RegisterOpKind.CompareAndSet && Current(op.Name) is var found && !IsExpected(found, op.Expected))
                return found with { Kind = RegisterReplyKind.Mismatch };
            if (!op.IsRead)
                Write(op.Name, op.Value, op.TimeToLive);
            return Current(op.Name);
        }
    }

    /// <summary>Buffers the write of a user's value, unless it would erase a member of the value that the transaction read.</summary>
    public void Update<T>(string register, byte[] value, TimeSpan? timeToLive)
    {
        lock (_gate)
        {
            if (!_work.TryGetWritten(register, out _) && _read.TryGetValue(register, out var read))
                TypedValue.CheckUpdate<T>(registers.Serializer, read.Value, register);
            Write(register, value, timeToLive);
        }
    }

    /// <summary>Buffers a write until the commit. A null value deletes the register.</summary>
    public void Write(string register, byte[]? value, TimeSpan? timeToLive)
    {
        lock (_gate)
        {
            _work.Write(register, value, timeToLive);

            // The commit assigns the real version. This one matches only this write, and is older than every stored version.
            _versions[register] = new RegisterVersion(0, -Random.Shared.NextInt64(1, long.MaxValue), 0);
            _used.Add(register);
        }
    }

    /// <summary>Makes the commit depend on a lock.</summary>
    public void Require(LockRequirement requirement)
    {
        lock (_gate)
            _required.Add(requirement);
    }

    /// <summary>Buffers a message to be sent if the transaction commits.</summary>
    public void Send(object message, string key)
    {
        lock (_gate)
            (_outbox ??= new TransactionOutbox(registers)).Add(message, key);
    }

    /// <summary>Places a promise in every written register and validates the reads.</summary>
    public async ValueTask<TransactionVote> PrepareAsync(string transaction, CancellationToken cancellationToken)
    {
        LockRequirement[] required;
        lock (_gate)
            required = [.. _required];
        foreach (var requirement in required)
        {
            Refusal = await requirement.EnterAsync(this, registers, cancellationToken).ConfigureAwait(false);
            if (Refusal is not null)
                return TransactionVote.No;
        }

        TransactionOutbox? outbox;
        lock (_gate)
            outbox = _outbox;
        Refusal = outbox is null ? null : await outbox.EnterAsync(this, cancellationToken).ConfigureAwait(false);
        if (Refusal is not null)
            return TransactionVote.No;
        var holds = await AskForVoteAsync(cancellationToken).ConfigureAwait(false);
        return !holds ? TransactionVote.No : Writes ? TransactionVote.Yes : TransactionVote.ReadOnly;
    }

    /// <summary>Discards the buffered writes and only validates the reads.</summary>
    public async ValueTask<bool> ConfirmAsync(CancellationToken cancellationToken)
    {
        lock (_gate)
            _work.DropWrites();
        return await AskForVoteAsync(cancellationToken).ConfigureAwait(false);
    }

    public ValueTask CommitAsync(string transaction, CancellationToken cancellationToken) =>
        SettleAsync(isCommitted: true, cancellationToken);

    public ValueTask AbortAsync(string transaction, CancellationToken cancellationToken) =>
        SettleAsync(isCommitted: false, cancellationToken);

    public bool IsConflict(Exception failure) => false;

    private static bool IsExpected(RegisterReply found, RegisterVersion expected) =>
        expected == RegisterVersion.None ? found.Value is null : found.Version == expected;

    /// <summary>Reads a register from its replicas, unless the transaction has already read or written it.</summary>
    private async Task FetchAsync(string register, CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            _used.Add(register);
            if (_work.TryGetWritten(register, out _) || _read.ContainsKey(register))
                return;
        }

        var reply = await registers.SendAheadAsync(registers.ReadOp(register, RegisterDurability.Durable, null), cancellationToken)
            .ConfigureAwait(false);
        lock (_gate)
        {
            _work.RecordRead(register, reply.Version);
            _read.TryAdd(register, reply);
        }
    }

    private RegisterReply Current(string register)
    {
        lock (_gate)
        {
            return _work.TryGetWritten(register, out var written)
                ? new RegisterReply(RegisterReplyKind.Done, _versions[register], written)
                : _read[register];
        }
    }

    private async Task<bool> AskForVoteAsync(CancellationToken cancellationToken)
    {
        lock (_gate)
            _work.Prepare();
        while (await AskAsync(cancellationToken).ConfigureAwait(false))
            cancellationToken.ThrowIfCancellationRequested();
        lock (_gate)
            return _work.Vote!.Value;
    }

    /// <summary>Commits or aborts the promises, and retries until all are settled.</summary>
    private async ValueTask SettleAsync(bool isCommitted, CancellationToken cancellationToken)
    {
        lock (_gate)
            _work.End(isCommitted);
        while (await AskAsync(cancellationToken).ConfigureAwait(false))
        {
            if (!IsOver)
                await Task.Delay(Pause, time, cancellationToken).ConfigureAwait(false);
        }
    }

    private bool IsOver
    {
        get
        {
            lock (_gate)
                return _work.IsOver;
        }
    }

    /// <summary>Executes the queued requests. Returns false if there were none.</summary>
    private async Task<bool> AskAsync(CancellationToken cancellationToken)
    {
        IReadOnlyList<RegisterRequest> requests;
        lock (_gate)
            requests = _work.TakeRequests();
        if (requests.Count == 0)
            return false;
        var replies = await registers.ExecuteAsync([.. requests.Select(Op)], cancellationToken).ConfigureAwait(false);
        lock (_gate)
        {
            foreach (var (request, reply) in requests.Zip(replies))
                _work.Receive(request, AnswerOf(reply), reply.Version);

            // Unlike a conflict, these failures would recur on every retry.
            if (replies.FirstOrDefault(reply => reply.Kind == RegisterReplyKind.Denied) is { } denied)
                Refusal = new AccessDeniedException(denied.Reason!);
            else if (replies.FirstOrDefault(reply => reply.Kind == RegisterReplyKind.OverQuota) is { } full)
                Refusal = new RegisterQuotaException($"The transaction wrote nothing. {full.Reason}");
        }

        return true;
    }

    private RegisterOp Op(RegisterRequest request) => request.Kind switch
    {
        RegisterRequestKind.Check => registers.PromiseOp(request.Register, RegisterOpKind.Read, promise),
        RegisterRequestKind.Settle =>
            registers.PromiseOp(request.Register, RegisterOpKind.Settle, promise) with { IsCommitted = request.IsCommitted },
        _ => registers.PromiseOp(request.Register, RegisterOpKind.Promise, promise) with
        {
            Value = request.Value,
            TimeToLive = request.TimeToLive,
            Expected = request.Expected ?? RegisterVersion.None,
            ExpectsAny = request.Expected is null,
        },
    };

    private static RegisterAnswer AnswerOf(RegisterReply reply) => reply.Kind switch
    {
        RegisterReplyKind.Done => RegisterAnswer.Done,
        RegisterReplyKind.Mismatch => RegisterAnswer.Mismatch,
        RegisterReplyKind.NoQuorum or RegisterReplyKind.Denied or RegisterReplyKind.OverQuota => RegisterAnswer.Failed,
        _ => RegisterAnswer.Unknown,
    };
}
