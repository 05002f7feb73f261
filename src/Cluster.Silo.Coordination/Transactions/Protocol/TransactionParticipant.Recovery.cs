using Cluster.Transactions;
using Cluster.Transactions.Protocol;

namespace Cluster.Silo.Transactions.Protocol;

internal sealed partial class TransactionParticipant
{
    private ArrayMap<SessionId, RememberedCommit> _remembered;
    private TimeSpan _confirmAt = TimeSpan.MaxValue;

    /// <summary>Handles another participant's reply to an <see cref="AskEffect"/>.</summary>
    public void ReceiveReply(ParticipantReply reply, TimeSpan now)
    {
        _now = now;
        if (IsStopped || reply.Session is not { } theirs)
            return;
        var writer = new ParticipantSession(reply.Participant, theirs);
        if (_promises.Values.FirstOrDefault(
            promise => promise.Prepared.Transaction == reply.Transaction && promise.Prepared.Writers.Contains(writer)) is { } doubted)
        {
            OnOutcome(doubted, reply);
        }
        else if (_record.Committed.Values.FirstOrDefault(
            known => known.Transaction == reply.Transaction && known.Writers.Contains(writer)) is { } committed)
        {
            OnApplied(committed, reply);
        }
        FollowLocks();
        StartSyncIfDue();
    }

    /// <summary>Handles the result of an <see cref="AbortDecisionEffect"/>.</summary>
    /// <param name="session">The effect's session.</param>
    /// <param name="held">The decision in the register, or null if unknown.</param>
    /// <param name="now">The time.</param>
    public void Decided(SessionId session, Decision? held, TimeSpan now)
    {
        _now = now;
        if (IsStopped || held is null || !_promises.TryGetValue(session, out var promise))
            return;
        if (held == Decision.Committed)
            Apply(promise);
        else
            Drop(promise);
        FollowLocks();
        StartSyncIfDue();
    }

    /// <summary>
    /// Answers a writer's inquiry. An unprepared session is aborted, so that the refusal stays true. An unknown session either never
    /// prepared, or committed and was applied by every writer. In the second case the inquirer is no longer in doubt, so refusing is safe.
    /// </summary>
    private void Answer(object from, InquiryRequest request)
    {
        if (request.Session.Epoch > Epoch)
            return;
        if (Find(request.Session) is not null)
        {
            // The inquirer may lack the full writer list and rely on this participant to resolve the transaction, so start now.
            if (_promises.TryGetValue(request.Session, out var promise)
                && promise is { IsResolving: false, Prepared: { HasAllWriters: true, Writers.Count: > 2 } })
            {
                promise.AskedAt = _now - _settings.InDoubtTimeout - TimeSpan.FromMilliseconds(1);
            }

            // Report the synced state and ignore later changes. A commit that exists only in memory could be lost here after the other
            // writers have forgotten it.
            AfterSync(request, () => WhenBinding(promise, isBinding =>
            {
                var result = !isBinding ? InquiryResult.Refused
                    : _durable.Prepared.ContainsKey(request.Session) ? InquiryResult.Prepared
                    : _durable.Committed.ContainsKey(request.Session) ? InquiryResult.Committed
                    : InquiryResult.Refused;
                Reply(from, new InquiryReply(request.Transaction, _name, request.Session, result));

                // An inquirer without the full writer list cannot decide from "prepared", so reply again after the decision.
                if (result == InquiryResult.Prepared
                    && promise is { IsCommitted: null, Prepared: { HasAllWriters: true, Writers.Count: > 2 } })
                {
                    promise.Asking.Add((from, request));
                }
            }));
            return;
        }

        if (_rules.InquiryEnds && _sessions.TryGetValue(request.Transaction, out var session) && session.Id == request.Session)
        {
            // The prepare request may only be late, and a transaction with a lock timeout is not retried. The inquirer asks again.
            if (_now < session.LockedAt + session.Origin?.LockTimeout)
                return;
            End(session, AbortCause.Refused);
        }

        Reply(from, new InquiryReply(request.Transaction, _name, request.Session, InquiryResult.Refused));
    }

    /// <summary>Starts resolving a prepared transaction immediately, without waiting for the in-doubt timeout.</summary>
    public void ResolveNow(TransactionId transaction, TimeSpan now)
    {
        _now = now;
        if (IsStopped)
            return;
        foreach (var promise in _promises.Values.Where(promise => promise.Prepared.Transaction == transaction))
            promise.AskedAt = _now - _settings.InDoubtTimeout - TimeSpan.FromMilliseconds(1);
        FindOutcomes();
        FollowLocks();
        StartSyncIfDue();
    }

    /// <summary>Finds the prepared transaction with the given name, or returns null.</summary>
    public TransactionId? FindPromise(string transaction)
    {
        foreach (var promise in _promises.Values)
        {
            if (promise.Prepared.Transaction.Name == transaction)
                return promise.Prepared.Transaction;
        }

        return null;
    }

    private void FindOutcomes()
    {
        foreach (var promise in _promises.IsEmpty
            ? []
            : _promises.Values.Where(promise => _now - promise.AskedAt > _settings.InDoubtTimeout).ToArray())
        {
            // A promise does not count as a vote until it is durable, so no outcome may be derived from it yet.
            var prepared = promise.Prepared;
            if (!_durable.Prepared.ContainsKey(prepared.Session))
                continue;
            promise.AskedAt = _now;

            // Inquire even if the promise has undecided dependencies. The replies stay valid, so a chain of dependent promises can inquire
            // in parallel. A decision register is the exception: consulting it would abort a transaction that a live coordinator is about
            // to commit as soon as this promise becomes binding.
            if (promise is { Dependencies.Count: > 0, IsRestored: false } && prepared.Rule == DecisionRule.ByRegister)
            {
                promise.IsOverdue = true;
                continue;
            }

            if (!promise.IsResolving)
                _watch?.Record(prepared.Transaction, TransactionEventKind.InDoubt);
            promise.IsResolving = true;
            if (_rules.GivesUpInDoubt)
                Drop(promise);
            else if (prepared.Rule == DecisionRule.ByRegister)
                Emit(new AbortDecisionEffect(prepared.Transaction, prepared.Session));
            else
                AskOthers(prepared.Transaction, prepared.Session, prepared.Writers);
        }
    }

    private void OnOutcome(Promise promise, ParticipantReply reply)
    {
        switch (reply)
        {
            case InquiryReply { Result: InquiryResult.Refused }:
                Drop(promise);
                break;
            case InquiryReply { Result: InquiryResult.Prepared }:
                promise.AlsoPrepared.Add(reply.Participant);
                ApplyIfAllPromised(promise);
                break;
            case InquiryReply { Result: InquiryResult.Committed } or AppliedReply:
                Apply(promise);
                break;
        }
    }

    /// <summary>Commits the transaction if all writers have prepared durably and all their dependencies have committed.</summary>
    private void ApplyIfAllPromised(Promise promise)
    {
        var prepared = promise.Prepared;
        if (!_promises.ContainsKey(prepared.Session) || !_durable.Prepared.ContainsKey(prepared.Session) || promise.AlsoPrepared.Count == 0
            || promise.AlsoPrepared.Count < prepared.Writers.Count - 1)
        {
            return;
        }
        var knowsWriters = prepared.HasAllWriters || !_rules.RequiresFullWriterList;
        var isBinding = promise.Dependencies.Count == 0 || !_rules.CountsWhenBinding;
        if (knowsWriters && isBinding)
            Apply(promise);
    }

    /// <summary>Retains a commit for later inquiries, and notifies the other writers once it is durable here.</summary>
    private void Remember(CommittedTransaction committed, TimeSpan confirmAt)
    {
        _remembered = _remembered.With(committed.Session, new RememberedCommit(confirmAt, others: committed.Writers.Count - 1));
        if (confirmAt < _confirmAt)
            _confirmAt = confirmAt;
        if (committed.Writers.Count == 1)
            return;
        if (_rules.NotifiesWhenDurable)
            (_notifyAfterNextSync ??= []).Add(committed);
        else
            NotifyOtherWriters(committed);
    }

    /// <summary>Notifies the other writers that a commit is durable here, so this participant can never again be in doubt.</summary>
    private void NotifyOtherWriters(CommittedTransaction applied)
    {
        var isAcknowledged = applied.IsAcknowledged || !_record.Committed.TryGetValue(applied.Session, out var remembered)
            || remembered.IsAcknowledged;
        foreach (var other in Others(applied.Session, applied.Writers))
        {
            Emit(new NotifyEffect(other.Participant, new AppliedRequest(applied.Transaction, other.Session, _name, isAcknowledged)
            {
                IsUrgent = applied.Writers.Count > 2 || _record.Committed.Count > _settings.UrgentFlushThreshold,
            }));
        }
    }

    private void OnApplied(AppliedRequest request)
    {
        if (_promises.TryGetValue(request.Session, out var promise) && promise.Prepared.Transaction == request.Transaction)
            Apply(promise, request.IsAcknowledged);
        if (request.IsUrgent && _dueAt is not null)
            WriteWithin(_settings.AwaitedWrite);
        if (!_record.Committed.TryGetValue(request.Session, out var committed))
            return;
        if (request.IsAcknowledged)
            MarkAcknowledged(request.Session);
        Confirm(committed, request.Writer);
    }

    /// <summary>Records that the coordinator knows of a commit and will not ask about it again.</summary>
    private void MarkAcknowledged(SessionId session)
    {
        if (!_record.Committed.TryGetValue(session, out var committed) || committed.IsAcknowledged)
            return;
        _record = _record.Acknowledge(committed);
        var remembered = _remembered[session];
        if (remembered.ConfirmAt > _now + _settings.ConfirmAfter)
            remembered.ConfirmAt = _now + _settings.ConfirmAfter;
        if (remembered.ConfirmAt < _confirmAt)
            _confirmAt = remembered.ConfirmAt;
        ForgetIfConfirmed(session);
    }

    private void FindForgettable()
    {
        if (_now < _confirmAt)
            return;
        _confirmAt = TimeSpan.MaxValue;
        foreach (var (session, remembered) in _remembered)
        {
            // Do not contact the other writers about a commit until it is durable here.
            if (_now >= remembered.ConfirmAt && _durable.Committed.TryGetValue(session, out var committed))
            {
                remembered.ConfirmAt = _now + _settings.InDoubtTimeout;
                if (remembered.IsConfirmed)
                {
                    Forget(_record.ForgetUnacknowledged(session), session);
                    continue;
                }

                AskOthers(committed.Transaction, session, committed.Writers);
            }

            var at = remembered.ConfirmAt > _now ? remembered.ConfirmAt : _now + _settings.InDoubtTimeout;
            if (at < _confirmAt)
                _confirmAt = at;
        }
    }

    private void OnApplied(CommittedTransaction committed, ParticipantReply reply)
    {
        if (reply is InquiryReply { Result: InquiryResult.Prepared })
        {
            if (_durable.Committed.ContainsKey(committed.Session))
                Emit(new AskEffect(reply.Participant, new CommitRequest(committed.Transaction, reply.Session!.Value, IsAwaited: true)));
            return;
        }

        if (reply is InquiryReply or AppliedReply)
            Confirm(committed, reply.Participant);
    }

    /// <summary>Records that another writer has applied a commit durably.</summary>
    private void Confirm(CommittedTransaction committed, string writer)
    {
        if (!_remembered.TryGetValue(committed.Session, out var remembered))
            return;
        remembered.Confirm(writer);
        ForgetIfConfirmed(committed.Session);
    }

    /// <summary>
    /// Forgets a commit that no party still needs. This triggers no write: after a crash, the entry is retained until inquiries confirm it
    /// again. The commit itself must be durable first, because a committed writer treats an unknown session as durably applied.
    /// </summary>
    private void ForgetIfConfirmed(SessionId session)
    {
        var isDurable = _durable.Committed.ContainsKey(session) || !_rules.ForgetsWhenDurable;
        if (!isDurable || !_record.Committed.TryGetValue(session, out var committed))
            return;
        var isAcknowledged = committed.IsAcknowledged || !_rules.RemembersForCoordinator;
        if (isAcknowledged && _remembered[session].IsConfirmed)
            Forget(_record.Forget(session), session);
    }

    private void Forget(ParticipantRecord record, SessionId session)
    {
        _record = record;
        _remembered = _remembered.Without(session);
    }

    private void AskOthers(TransactionId transaction, SessionId own, IReadOnlyList<ParticipantSession> writers)
    {
        foreach (var other in Others(own, writers))
            Emit(new AskEffect(other.Participant, new InquiryRequest(transaction, other.Session)));
    }

    private IEnumerable<ParticipantSession> Others(SessionId own, IReadOnlyList<ParticipantSession> writers) =>
        writers.Where(writer => writer.Participant != _name || writer.Session != own);

    private sealed class RememberedCommit(TimeSpan confirmAt, int others)
    {
        private HashSet<string>? _confirmed;

        /// <summary>When to send inquiries to the other writers if confirmations are still missing.</summary>
        public TimeSpan ConfirmAt { get; set; } = confirmAt;

        /// <summary>Whether all other writers have applied it durably.</summary>
        public bool IsConfirmed { get; private set; } = others == 0;

        public void Confirm(string writer)
        {
            if (others > 1)
                (_confirmed ??= new HashSet<string>(StringComparer.Ordinal)).Add(writer);
            IsConfirmed = others <= 1 || _confirmed!.Count == others;
        }
    }
}
