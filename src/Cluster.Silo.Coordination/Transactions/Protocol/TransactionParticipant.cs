using Cluster.Transactions;
using Cluster.Transactions.Protocol;

namespace Cluster.Silo.Transactions.Protocol;

/// <summary>
/// The state machine of one participant activation: named items with committed values, active sessions, and promises (prepared
/// transactions). It consumes requests, replies and ticks, and emits effects. It performs no I/O. Not thread-safe.
/// </summary>
/// <remarks>
/// Two activations may run concurrently. After the newer one takes over, the older one is harmless: it cannot write, each yes vote waits
/// for a write or read of the register, and it refuses only sessions that the newer one does not have. It stops responding when it learns
/// that it was replaced.
/// </remarks>
internal sealed partial class TransactionParticipant
{
    private readonly string _name;
    private readonly ParticipantSettings _settings;
    private readonly ParticipantRules _rules;
    private readonly LockTable _locks;
    private readonly IParticipantWatch? _watch;

    // An idle participant keeps no collections, see ArrayMap.
    private ArrayMap<TransactionId, Session> _sessions;
    private ArrayMap<SessionId, Promise> _promises;

    /// <summary>The promises that write each item, in order. Each overwrites the prepared value of the previous one.</summary>
    private ArrayMap<string, List<Promise>> _promised;
    private List<ParticipantEffect>? _effects;
    private ParticipantRecord _record;
    private long _sessionNumber;
    private TimeSpan _now;

    /// <param name="name">The participant's name.</param>
    /// <param name="record">The record that this activation wrote to take over (<see cref="ParticipantRecord.TakeOver"/>).</param>
    /// <param name="settings">The timeouts.</param>
    /// <param name="now">The current time.</param>
    /// <param name="rules">The protocol rules, which the simulation overrides to plant faults.</param>
    /// <param name="watch">Observes events for diagnostics.</param>
    public TransactionParticipant(
        string name, ParticipantRecord record, ParticipantSettings settings, TimeSpan now, ParticipantRules? rules = null,
        IParticipantWatch? watch = null)
    {
        _watch = watch;
        (_name, _record, _settings, _rules, _now) = (name, record, settings, rules ?? ParticipantRules.Standard, now);
        _locks = new LockTable(_rules, IsLent);
        _durable = record;
        Restore(record);
        foreach (var committed in record.Committed.Values)
            Remember(committed, committed.IsAcknowledged ? now : now + settings.RememberFor);
    }

    public long Epoch => _record.Stamp.Epoch;

    /// <summary>Whether another activation has taken over. A stopped participant emits no effects.</summary>
    public bool IsStopped { get; private set; }

    /// <summary>The in-memory state, which may not be durable yet.</summary>
    public ParticipantRecord Record => _record;

    public int ActiveSessions => _sessions.Count;

    /// <summary>Promises that are not decided here yet.</summary>
    public int OpenPromises => _promises.Count;

    /// <summary>The transactions that are prepared here and still undecided.</summary>
    public IEnumerable<TransactionId> Promises => _promises.Values.Select(promise => promise.Prepared.Transaction);

    /// <summary>Sessions that wait for a lock.</summary>
    public int WaitingSessions => _sessions.Values.Count(session => session.Waiting.Count > 0);

    /// <summary>The number of promises that the participant has started to resolve without the coordinator.</summary>
    public int PromisesInDoubt => _promises.Values.Count(promise => promise.IsResolving);

    /// <summary>Whether a transaction has a session here that is not prepared.</summary>
    public bool IsActive(TransactionId transaction) => _sessions.ContainsKey(transaction);

    /// <summary>
    /// When to call <see cref="Tick"/> next, or null if nothing is pending. Immediately after a tick, this time is in the future.
    /// </summary>
    public TimeSpan? TickAt
    {
        get
        {
            if (IsStopped)
                return null;
            var at = _syncing is not null ? _retryAt : _dueAt ?? TimeSpan.MaxValue;
            foreach (var (_, promise) in _promises)
            {
                // No inquiries are sent for a promise until it is durable, however long the write takes.
                var asks = promise.AskedAt + _settings.InDoubtTimeout + TimeSpan.FromTicks(1);
                if (asks < at && _durable.Prepared.ContainsKey(promise.Prepared.Session))
                    at = asks;
            }

            foreach (var (_, session) in _sessions)
                at = Min(at, _now + IdleTimeoutOf(session));
            at = Min(Min(at, _graceEndsAt), Min(_suspectAt, Min(_confirmAt, _recallAt)));
            return at == TimeSpan.MaxValue ? null : at;

            static TimeSpan Min(TimeSpan a, TimeSpan b) => a < b ? a : b;
        }
    }

    public void Receive(object from, ParticipantRequest request, TimeSpan now)
    {
        _now = now;
        if (IsStopped)
            return;
        switch (request)
        {
            case OperationRequest operation:
                Operate(from, operation);
                break;
            case ValidateRequest validate:
                Validate(from, validate);
                break;
            case PrepareRequest prepare:
                Prepare(from, prepare);
                break;
            case CommitRequest commit:
                Commit(from, commit);
                break;
            case AbortRequest abort:
                Abandon(abort.Transaction, abort.Session);
                if (_promises.TryGetValue(abort.Session, out var promise))
                    Drop(promise);
                break;
            case AbandonRequest abandon:
                Abandon(abandon.Transaction, abandon.Session);
                break;
            case AppliedRequest applied:
                OnApplied(applied);
                break;
            case SnapshotRequest snapshot:
                Read(from, snapshot);
                break;
            case CheckRequest check:
                Check(from, check);
                break;
            case InquiryRequest inquiry:
                Answer(from, inquiry);
                break;
        }

        FollowLocks();
        StartSyncIfDue();
    }

    /// <summary>Handles timeouts, retries and deferred writes.</summary>
    public void Tick(TimeSpan now)
    {
        _now = now;
        if (IsStopped)
            return;
        foreach (var (_, session) in _sessions)
        {
            if (now - session.LastActiveAt > IdleTimeoutOf(session))
                End(session, AbortCause.SessionLost);
        }

        FindOutcomes();
        FindForgettable();
        TickLoans();
        TickGraces();
        FollowLocks();
        TickDeadlocks();
        TickSync();
    }

    /// <summary>Removes and returns the pending effects. The host must perform them in order.</summary>
    public ParticipantEffect[] TakeEffects()
    {
        var effects = _effects?.ToArray() ?? [];
        _effects = null;
        return effects;
    }

    /// <summary>Ends all unprepared sessions and flushes pending changes, for a graceful deactivation.</summary>
    public void Retire(TimeSpan now)
    {
        _now = now;
        if (IsStopped)
            return;
        foreach (var (_, session) in _sessions)
            End(session, AbortCause.SessionLost);
        FollowLocks();
        if (_dueAt is not null)
            _dueAt = _now;
        StartSyncIfDue();
    }

    /// <summary>Stops the participant if its record is blank and durable, so that the host can delete the record.</summary>
    public bool TryClose()
    {
        var isIdle = IsSettled && _sessions.IsEmpty;
        if (IsStopped || !isIdle || !_record.IsBlank)
            return false;
        return IsStopped = true;
    }

    public override string ToString() =>
        $"{_name} at {_record.Stamp}: {_sessions.Count} active, prepared "
        + $"[{string.Join(", ", _record.Prepared.Values.Select(p => p.Transaction))}], {_record.Committed.Count} remembered";

    private TimeSpan IdleTimeoutOf(Session session) =>
        session.IsBrief && _settings.BriefTimeout < _settings.IdleTimeout ? _settings.BriefTimeout : _settings.IdleTimeout;

    private void Emit(ParticipantEffect effect) => (_effects ??= []).Add(effect);

    private void Reply(object to, ParticipantReply reply) => Emit(new ReplyEffect(to, reply));

    /// <summary>Ends an unprepared session. It can never prepare afterward, because a late request finds no session with its ID.</summary>
    private void End(Session session, AbortCause? reportedCause, bool isValidated = false)
    {
        if (!_sessions.ContainsKey(session.Transaction))
            return;
        _sessions = _sessions.Without(session.Transaction);
        _locks.Release(session.Owner);
        if (!isValidated)
            _watch?.Record(session.Transaction, TransactionEventKind.Aborted, cause: reportedCause);
        if (session.Deferred is var (from, _))
            Reply(from, new VoteReply(session.Transaction, _name, session.Id, Vote.No, reportedCause));
        if (reportedCause is { } cause)
            Reply(session.Coordinator, new SessionEndedReply(session.Transaction, _name, session.Id, cause));
    }
}
