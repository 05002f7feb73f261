using System.Collections.ObjectModel;
using Cluster.Transactions;
using Cluster.Transactions.Protocol;

namespace Cluster.Silo.Transactions.Protocol;

internal sealed partial class TransactionParticipant
{
    /// <summary>The sessions whose yes vote as a reader waits for a sync. A repeated request must not overtake it with a no.</summary>
    private HashSet<SessionId>? _validated;

    /// <summary>The last reader that got its yes. A request that crosses this vote gets it again.</summary>
    private SessionId? _lastValidated;

    private void Validate(object from, ValidateRequest request)
    {
        if (request.Session.Epoch > Epoch || _validated?.Contains(request.Session) == true)
            return;
        if (request.Session == _lastValidated)
        {
            Reply(from, new VoteReply(request.Transaction, _name, request.Session, Vote.Yes));
            return;
        }

        if (FindCompleteSession(request.Transaction, request.Session, request.Operations) is not { } session)
        {
            Reply(from, new VoteReply(request.Transaction, _name, request.Session, Vote.No));
            return;
        }

        if (session.Dependencies.Count > 0)
        {
            session.Deferred = (from, request);
            return;
        }

        // The transaction now holds all its locks at all participants, so this is its serialization point and the locks can be released.
        // The yes vote waits for a sync, which proves that no other activation was serving the same items at this point.
        _watch?.Record(session.Transaction, TransactionEventKind.Validated);
        End(session, reportedCause: null, isValidated: true);
        (_validated ??= []).Add(request.Session);
        AfterSync(request, () =>
        {
            _lastValidated = request.Session;
            _validated!.Remove(request.Session);
            if (_validated.Count == 0)
                _validated = null;
            Reply(from, new VoteReply(request.Transaction, _name, request.Session, Vote.Yes));
        });
    }

    private void Prepare(object from, PrepareRequest request)
    {
        // The session belongs to a newer activation. A no vote from this one would be treated as final.
        if (request.Session.Epoch > Epoch)
            return;
        if (Find(request.Session) is { } known)
        {
            var standing = _promises.GetValueOrDefault(request.Session);
            AfterSync(request, () => WhenBinding(
                standing,
                isBinding => Reply(from, new VoteReply(request.Transaction, _name, request.Session, isBinding ? known : Vote.No))));
            return;
        }

        if (FindCompleteSession(request.Transaction, request.Session, request.Operations) is not { } session
            || !MayWrite(session, request.Values))
        {
            var vote = request.Session <= _record.ForgottenThrough ? Vote.Forgotten : Vote.No;
            Reply(from, new VoteReply(request.Transaction, _name, request.Session, vote));
            return;
        }

        var commits = request.Rule == DecisionRule.ByVotes && request.Writers.Count == 1;
        if (commits && session.Dependencies.Count > 0)
        {
            session.Deferred = (from, request);
            return;
        }

        foreach (var (item, value) in request.Values ?? ReadOnlyDictionary<string, byte[]?>.Empty)
            session.Writes = session.Writes.With(item, value);
        _sessions = _sessions.Without(request.Transaction);
        var prepared = new PreparedTransaction(
            request.Transaction, request.Session, request.Rule, request.Writers, session.Writes, request.HasAllWriters,
            [.. session.Dependencies]);
        Promise? promise = null;
        if (commits)
        {
            Apply(prepared, isAcknowledged: false);
        }
        else
        {
            _record = _record.Prepare(prepared);

            // Resolving by register aborts a slow transaction, and one with a lock timeout is not retried.
            var spared = session.LockedAt + session.Origin?.LockTimeout - _settings.InDoubtTimeout;
            AddPromise(promise = new Promise(prepared, request.Rule == DecisionRule.ByRegister && spared > _now ? spared.Value : _now));
            _watch?.Record(request.Transaction, TransactionEventKind.Prepared);
        }

        // Early lock release: the next holder reads the prepared writes, and aborts if this transaction aborts.
        _locks.Release(session.Owner);
        AfterSync(request, () => WhenBinding(promise, isBinding => Reply(
            from, new VoteReply(request.Transaction, _name, request.Session, !isBinding ? Vote.No : commits ? Vote.Committed : Vote.Yes))));
    }

    /// <summary>Returns the session's earlier vote, or null.</summary>
    private Vote? Find(SessionId session) =>
        _record.Prepared.ContainsKey(session) ? Vote.Yes
        : !_record.Committed.TryGetValue(session, out var committed) ? null
        : committed.Writers.Count == 1 ? Vote.Committed
        : Vote.Yes;

    /// <summary>Returns the session if it is active and has completed all operations. Aborts an incomplete session.</summary>
    private Session? FindCompleteSession(TransactionId transaction, SessionId id, int operations)
    {
        if (!_sessions.TryGetValue(transaction, out var session) || session.Id != id)
            return null;
        if (session.Results.Values.Count(result => result is not null) == operations)
            return session;
        End(session, reportedCause: null);
        return null;
    }

    private bool MayWrite(Session session, IReadOnlyDictionary<string, byte[]?>? values) =>
        values is null || values.Keys.All(item => _locks.Holds(session.Owner, item, exclusive: true));

    private void Commit(object from, CommitRequest request)
    {
        // A coordinator that expects no reply will not ask about this commit again.
        if (_promises.TryGetValue(request.Session, out var promise))
            Apply(promise, isAcknowledged: !request.IsAwaited);
        else if (!request.IsAwaited)
            MarkAcknowledged(request.Session);
        // The commit is applied but may not be durable yet. A newer activation replies for its own sessions.
        if (request.IsAwaited && request.Session.Epoch <= Epoch)
            AfterSync(request, () => Reply(from, new AppliedReply(request.Transaction, _name, request.Session)), isUrgent: false);
    }

    private void Abandon(TransactionId transaction, SessionId? id)
    {
        if (_sessions.TryGetValue(transaction, out var session) && (id is null || id == session.Id))
            End(session, reportedCause: null);
    }

    private void Apply(Promise promise, bool isAcknowledged = false)
    {
        // This commit implies that its dependencies committed, which perhaps only an earlier activation knew.
        while (promise.Dependencies.Count > 0)
            Apply(_promises[promise.Dependencies.First()]);
        if (promise.IsCommitted is not null)
        {
            // All other writers had prepared, so applying the last dependency has already committed this promise.
            if (isAcknowledged)
                MarkAcknowledged(promise.Prepared.Session);
            return;
        }

        RemovePromise(promise);
        Apply(promise.Prepared, isAcknowledged);
        Settle(promise, isCommitted: true);
    }

    private void Apply(PreparedTransaction prepared, bool isAcknowledged)
    {
        _watch?.Record(prepared.Transaction, TransactionEventKind.Committed);
        var remembers = prepared.Rule == DecisionRule.ByVotes && _rules.RemembersCommits;
        _record = _record.Commit(prepared, remembers, isAcknowledged);
        if (remembers)
            Remember(_record.Committed[prepared.Session], _now + (isAcknowledged ? _settings.ConfirmAfter : _settings.RememberFor));
        WriteLazily();
    }

    /// <summary>
    /// Aborts a promise. The removal need not be durable (presumed abort): if a crash restores the promise, recovery aborts it again.
    /// </summary>
    private void Drop(Promise promise)
    {
        if (!_promises.ContainsKey(promise.Prepared.Session))
            return;
        RemovePromise(promise);
        _watch?.Record(promise.Prepared.Transaction, TransactionEventKind.Aborted);
        _record = _record.Abort(promise.Prepared.Session);
        WriteLazily();
        Settle(promise, isCommitted: false);
        if (promise.Prepared.Writes.Values.Any(Loan.IsMark))
            _locks.Review();
    }

    /// <summary>Restores a record's promises, each after its dependencies.</summary>
    private void Restore(ParticipantRecord record)
    {
        var left = record.Prepared.Values.ToList();
        while (left.Count > 0)
        {
            var next = left.Find(prepared => !prepared.Dependencies.Any(before => left.Exists(other => other.Session == before)))
                ?? throw new FormatException($"The promises of {_name} form a cycle.");
            left.Remove(next);
            _watch?.Record(next.Transaction, TransactionEventKind.Prepared);

            // The coordinator may have crashed with the previous activation, so start resolving the outcome at the first tick.
            AddPromise(new Promise(next, _now - _settings.InDoubtTimeout - TimeSpan.FromTicks(1)) { IsRestored = true });
        }
    }

    private void AddPromise(Promise promise)
    {
        if (promise.Prepared.Dependencies.Count > 0)
            promise.Dependencies.UnionWith(promise.Prepared.Dependencies.Where(_promises.ContainsKey));
        foreach (var (item, _) in promise.Prepared.Writes)
        {
            if (!_promised.TryGetValue(item, out var promises))
                _promised = _promised.With(item, promises = []);
            promises.Add(promise);
        }

        _promises = _promises.With(promise.Prepared.Session, promise);
    }

    private void RemovePromise(Promise promise)
    {
        _promises = _promises.Without(promise.Prepared.Session);
        foreach (var (item, _) in promise.Prepared.Writes)
        {
            var promises = _promised[item];
            promises.Remove(promise);
            if (promises.Count == 0)
                _promised = _promised.Without(item);
        }
    }

    /// <summary>Propagates a decision: the promise's dependents proceed if it committed, and abort if it aborted.</summary>
    private void Settle(Promise decided, bool isCommitted)
    {
        var session = decided.Prepared.Session;
        foreach (var after in _sessions.IsEmpty ? [] : _sessions.Values.Where(other => other.Dependencies.Contains(session)).ToArray())
        {
            if (!isCommitted)
            {
                End(after, AbortCause.Refused);
                continue;
            }

            after.Dependencies.Remove(session);
            if (after is { Dependencies.Count: 0, Deferred: var (from, request) })
            {
                after.Deferred = null;
                if (request is ValidateRequest validate)
                    Validate(from, validate);
                else
                    Prepare(from, (PrepareRequest)request);
            }
        }

        var followers = _promises.IsEmpty ? [] : _promises.Values.Where(other => other.Dependencies.Contains(session)).ToArray();
        foreach (var after in followers)
        {
            if (!isCommitted)
                Drop(after);
            else if (after.Dependencies.Remove(session) && after.Dependencies.Count == 0)
                Bind(after);
        }

        decided.IsCommitted = isCommitted;
        decided.NotifyWaiters(isCommitted);
        foreach (var (from, request) in decided.Asking)
            Answer(from, request);
        foreach (var after in followers)
            ApplyIfAllPromised(after);
    }

    private void Bind(Promise promise)
    {
        promise.NotifyWaiters(isBinding: true);

        // A live coordinator gets the vote only now and needs time. Keep that short: if it has crashed, dependents are waiting.
        if (promise.IsOverdue)
            promise.AskedAt = _now - _settings.InDoubtTimeout + (_settings.InDoubtTimeout / 4);
        promise.IsOverdue = false;
    }

    /// <summary>
    /// Invokes the callback with true once the promise is binding (all its dependencies have committed), or with false if it aborts. A null
    /// promise has already committed.
    /// </summary>
    private static void WhenBinding(Promise? promise, Action<bool> notify)
    {
        if (promise?.IsCommitted is { } isCommitted)
            notify(isCommitted);
        else if (promise is null || promise.Dependencies.Count == 0)
            notify(true);
        else
            promise.Waiting.Add(notify);
    }

    private sealed class Promise(PreparedTransaction prepared, TimeSpan askedAt)
    {
        public PreparedTransaction Prepared => prepared;

        /// <summary>The dependencies that are still undecided.</summary>
        public HashSet<SessionId> Dependencies { get; } = [];

        /// <summary>The outcome, or null while it is undecided here.</summary>
        public bool? IsCommitted { get; set; }

        /// <summary>The callbacks to invoke when the promise becomes binding or is decided.</summary>
        public List<Action<bool>> Waiting { get; } = [];

        public void NotifyWaiters(bool isBinding)
        {
            foreach (var notify in Waiting)
                notify(isBinding);
            Waiting.Clear();
        }

        /// <summary>Whether an earlier activation made the promise.</summary>
        public bool IsRestored { get; init; }

        /// <summary>Whether the in-doubt timeout expired before the promise became binding.</summary>
        public bool IsOverdue { get; set; }

        /// <summary>The inquiries to answer again after the decision.</summary>
        public List<(object From, InquiryRequest Request)> Asking { get; } = [];

        /// <summary>Whether the participant has stopped waiting for the coordinator and started resolving the outcome.</summary>
        public bool IsResolving { get; set; }

        /// <summary>The start of the in-doubt timeout: the prepare or the last inquiry. Backdated to inquire sooner.</summary>
        public TimeSpan AskedAt { get; set; } = askedAt;

        /// <summary>The other writers that have reported that they are prepared.</summary>
        public HashSet<string> AlsoPrepared { get; } = new(StringComparer.Ordinal);
    }
}
