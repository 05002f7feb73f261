using System.Runtime.InteropServices;
using Cluster.Locks;
using Cluster.Transactions.Protocol;

namespace Cluster.Transactions.Running;

/// <summary>Collects a transaction's work within one grain call, or within the transaction's own code. Thread-safe.</summary>
/// <param name="context">The transaction.</param>
/// <param name="isRoot">Whether the transaction began in this scope.</param>
/// <param name="late">Receives enlistments that arrive after the scope has closed, and must be abandoned.</param>
internal sealed class TransactionScope(TransactionContext context, bool isRoot, Action<Enlistments> late)
{
    private static readonly AsyncLocal<TransactionScope?> Ambient = new();

    private readonly Lock _gate = new();
    private readonly Dictionary<(string, SessionId), JoinedParticipant> _joined = [];
    private List<ObservedItem>? _observed;
    private AbortCause? _abortCause;
    private bool _isUnfinished;
    private string? _failedCall;
    private Exception? _failure;
    private bool _isClosed;
    private int _calls;
    private HashSet<PendingCall>? _pending;

    /// <summary>The transaction that the caller runs in, or null.</summary>
    public static TransactionScope? Current
    {
        get => Ambient.Value;
        set => Ambient.Value = value;
    }

    public TransactionContext Context => context;

    /// <summary>Whether the transaction's own code is running. After a timeout it keeps running although the scope is closed.</summary>
    public bool IsCodeRunning { get; set; }

    /// <summary>Whether the current code belongs to the transaction, and is not background work that it has left behind.</summary>
    public bool IsActive => IsCodeRunning || IsOpen;

    /// <summary>The attempt. Null except in the root scope.</summary>
    public TransactionAttempt? Attempt { get; init; }

    /// <summary>The non-grain participants. Null except in the root scope.</summary>
    public NonGrainParticipants? NonGrain { get; init; }

    /// <summary>The clock for monitoring calls in a client, where Orleans does not report silo deaths. Null in a silo.</summary>
    public Func<TimeSpan>? Clock { get; init; }

    /// <summary>Whether calls and other operations may still start.</summary>
    public bool IsOpen
    {
        get
        {
            lock (_gate)
                return !_isClosed;
        }
    }

    /// <summary>Returns the scope that new transactional work belongs to, or null if such work starts on its own.</summary>
    /// <exception cref="InvalidOperationException">The caller can neither join the transaction nor work independently of it.</exception>
    public static TransactionScope? FindActive()
    {
        Enumerations.ThrowIfInside();
        if (Current is null && OrleansTransactions.IsActive)
        {
            throw new InvalidOperationException(
                "Cluster can't take part in a transaction of Orleans' own engine, so this call would survive its abort. Replace "
                + "UseTransactions() by UseClusterTransactions(), or make the call after the transaction. To run it independently of the "
                + "transaction, put it in 'using (ClusterTransaction.Suppress())'.");
        }

        if (Current is not { IsActive: true } scope)
            return null;

        scope.ThrowIfClosed();
        return scope;
    }

    /// <summary>Whether the lock owner is the one that waits for the transaction, rather than one created inside it.</summary>
    public bool IsOfCaller(LockOwner owner) => isRoot && context.Origin.Owner?.Number == owner.Number;

    /// <exception cref="InvalidOperationException">The code that the transaction belongs to has returned.</exception>
    public void BeginCall()
    {
        lock (_gate)
        {
            ThrowIfClosed();
            _calls++;
        }
    }

    /// <summary>Tracks a call so that it can be abandoned. Returns null in a silo, where Orleans reports lost calls.</summary>
    public PendingCall? Watch()
    {
        if (Clock is null)
            return null;
        var call = new PendingCall(Clock());
        lock (_gate)
            (_pending ??= []).Add(call);
        return call;
    }

    /// <summary>Abandons the pending calls that started before both given times.</summary>
    /// <returns>Whether any pending call started before the first time.</returns>
    public bool GiveUpCalls(TimeSpan patient, TimeSpan lost)
    {
        lock (_gate)
        {
            if (_pending is null || _pending.Count == 0)
                return false;
            var isWaiting = false;
            foreach (var call in _pending)
            {
                if (call.Since > patient)
                    continue;
                isWaiting = true;
                if (call.Since <= lost)
                    call.TrySetResult();
            }

            return isWaiting;
        }
    }

    /// <summary>Records the end of a call.</summary>
    /// <param name="enlistments">The enlistments from the response.</param>
    /// <param name="isLost">Whether no response arrived, so that the call's effects are unknown.</param>
    /// <param name="watched">The result of <see cref="Watch"/>.</param>
    public void EndCall(Enlistments? enlistments, bool isLost, PendingCall? watched = null)
    {
        lock (_gate)
        {
            _calls--;
            if (watched is not null)
                _pending!.Remove(watched);
            if (isLost)
                _abortCause ??= AbortCause.SessionLost;
        }

        if (enlistments is not null)
            Add(enlistments);
    }

    public void ThrowIfClosed()
    {
        lock (_gate)
        {
            if (_isClosed)
            {
                throw new InvalidOperationException(
                    $"Transaction {context.Id.Name} is used by code that keeps running after its call has returned: "
                    + $"await every operation in a transaction.");
            }
        }
    }

    public void Joined(JoinedParticipant joined)
    {
        lock (_gate)
        {
            if (!_isClosed)
            {
                Count(joined);
                return;
            }
        }

        late(Enlistments.None with { Joined = [joined] });
    }

    public void Observed(ObservedItem observed)
    {
        lock (_gate)
            (_observed ??= []).Add(observed);
    }

    public void Enlist(ITransactionParticipant participant)
    {
        lock (_gate)
        {
            ThrowIfClosed();
            if (!isRoot)
            {
                throw new InvalidOperationException(
                    $"Participant '{participant.Name}' can't be enlisted here: transaction {context.Id.Name} was begun by this grain's "
                    + $"caller. Enlist it in the code that was given to RunAsync there.");
            }

            if (context.IsReadOnly)
            {
                throw new InvalidOperationException(
                    $"Participant '{participant.Name}' can't be enlisted in a transaction that only reads: "
                    + $"use RunAsync rather than ReadAsync.");
            }
        }

        NonGrain!.Add(participant);
    }

    public void MarkForAbort(AbortCause cause)
    {
        lock (_gate)
            _abortCause ??= cause;
    }

    /// <summary>
    /// Records that a call threw after writing. Its writes cannot be undone separately, because other calls may depend on them. The
    /// transaction therefore cannot commit, even if the exception is caught.
    /// </summary>
    public void Refuse(string failedCall, Exception failure)
    {
        lock (_gate)
        {
            if (!_isClosed && _failedCall is null)
                (_failedCall, _failure) = (failedCall, failure);
        }
    }

    /// <summary>Why the transaction can't commit although its code has returned; null if it can.</summary>
    public TransactionAbortedException? Refusal
    {
        get
        {
            lock (_gate)
            {
                return _failedCall is null ? null : new TransactionAbortedException(
                    $"Transaction {context.Id.Name} can't commit: {_failedCall}, and the exception was caught. Nothing took effect."
                    + " Check before you write, or let the exception pass and run the transaction again without that call.",
                    TransactionAbortCause.CallFailed,
                    _failure);
            }
        }
    }

    /// <summary>Closes the scope to further work. Only the first call returns the collected enlistments.</summary>
    public Enlistments Close()
    {
        lock (_gate)
        {
            var isFirst = !_isClosed;
            _isClosed = true;
            var isUnfinished = _isUnfinished || _calls > 0;
            var hasWork = _joined.Count > 0 || _observed is not null;
            var hasProblem = _abortCause is not null || _failedCall is not null || _isUnfinished;
            var isEmpty = !hasWork && !hasProblem && _calls == 0;
            if (!isFirst || isEmpty)
                return Enlistments.None;

            return new Enlistments([.. _joined.Values], _observed is null ? [] : [.. _observed], _abortCause, isUnfinished, _failedCall);
        }
    }

    /// <summary>Merges a call's enlistments into the scope.</summary>
    public void Add(Enlistments enlistments)
    {
        lock (_gate)
        {
            if (!_isClosed)
            {
                foreach (var joined in enlistments.Joined)
                    Count(joined);
                if (enlistments.Observed.Length > 0)
                    (_observed ??= []).AddRange(enlistments.Observed);
                _abortCause ??= enlistments.AbortCause;
                _isUnfinished |= enlistments.IsUnfinished;
                _failedCall ??= enlistments.FailedCall;
                return;
            }
        }

        late(enlistments);
    }

    private void Count(JoinedParticipant joined)
    {
        ref var known = ref CollectionsMarshal.GetValueRefOrAddDefault(_joined, (joined.Participant, joined.Session), out var exists);
        if (joined.Writes)
            NestedRun.Wrote(this);
        known = exists ? joined with { Operations = known.Operations + joined.Operations, Writes = known.Writes || joined.Writes } : joined;
    }
}
