using Cluster.Transactions;
using Cluster.Transactions.Protocol;

namespace Cluster.Silo.Transactions.Protocol;

internal sealed partial class TransactionParticipant
{
    private void Operate(object from, OperationRequest request)
    {
        if (request.Session?.Epoch > Epoch)
            return;
        if (Find(from, request) is not { } session)
        {
            Reply(from, new SessionEndedReply(request.Transaction, _name, request.Session, AbortCause.SessionLost));
            return;
        }

        session.LastActiveAt = _now;
        (session.IsBrief, session.Owner.CanBorrow) = (request.IsBrief, request.CanBorrow);
        if (session.Results.TryGetValue(request.Number, out var result))
        {
            if (result is not null)
                Reply(from, result);
            return;
        }

        session.Results.Add(request.Number, null);
        var exclusive = request.Access != Access.Read;
        if (_locks.Holds(session.Owner, request.Item, exclusive))
        {
            Perform(session, request, from);
            return;
        }

        session.Waiting.Add((request, from, _now));
        _locks.Acquire(session.Owner, request.Item, exclusive);
        if (_locks.Holds(session.Owner, request.Item, exclusive))
            return;
        OnWaitStarted();
        if (_watch is not null && session.WaitedFor.Add(request.Item))
            _watch.Record(request.Transaction, TransactionEventKind.Waits, request.Item, _locks.BlockersOf(session.Owner, request.Item));
    }

    private Session? Find(object from, OperationRequest request)
    {
        if (_sessions.TryGetValue(request.Transaction, out var session))
            return request.Session is null || request.Session == session.Id ? session : null;
        if (request.Session is not null)
            return null;
        session = new Session(request.Transaction, new SessionId(Epoch, ++_sessionNumber), from, request.Origin);
        _sessions = _sessions.With(request.Transaction, session);
        _watch?.Record(request.Transaction, TransactionEventKind.Begun);
        return session;
    }

    private void Perform(Session session, OperationRequest request, object from)
    {
        var latest = Latest(request.Item, out var promised);
        if (Loan.IsMark(latest) && !request.CanBorrow)
        {
            // The lock was granted in the same step in which the item's return was aborted.
            End(session, AbortCause.Refused);
            return;
        }

        session.LockedAt ??= _now;
        if (promised is not null && _rules.WaitsForDependencies)
            session.Dependencies.Add(promised.Session);
        if (request.Access == Access.Write)
            session.Writes = session.Writes.With(request.Item, request.Value);
        var value = request.Access == Access.Write ? null : session.Writes.TryGetValue(request.Item, out var own) ? own : latest;
        var reply = new OperationReply(request.Transaction, _name, session.Id, request.Number, value);
        session.Results[request.Number] = reply;
        Reply(from, reply);
    }

    /// <summary>Runs the operations whose locks were granted, aborts wounded sessions, and recalls lent items that have waiters.</summary>
    private void FollowLocks()
    {
        while (_locks.HasEvents)
        {
            foreach (var (owner, item) in _locks.TakeGranted())
            {
                if (!_sessions.TryGetValue(owner.Transaction, out var session) || session.Owner != owner)
                    continue;
                foreach (var waiting in session.Waiting.Where(waiting => waiting.Request.Item == item
                    && _locks.Holds(owner, item, waiting.Request.Access != Access.Read)).ToArray())
                {
                    session.Waiting.Remove(waiting);
                    if (_watch is not null && session.WaitedFor.Remove(item))
                        _watch.Record(owner.Transaction, TransactionEventKind.Granted, item);
                    Perform(session, waiting.Request, waiting.From);
                }
            }

            foreach (var owner in _locks.TakeWounded())
            {
                if (_sessions.TryGetValue(owner.Transaction, out var session) && session.Owner == owner)
                    End(session, AbortCause.Wounded);
            }

            if (_locks.TakePassedOver() is { } passedOver)
                Recall(passedOver.Transaction);
        }
    }
}
