using Cluster.Locks;
using Cluster.Locks.Protocol;

namespace Cluster.Silo.Locks.Protocol;

/// <summary>Creates, grants and ends claims.</summary>
internal sealed partial class LockShard
{
    private const int MaxTokensPerRequest = 1 << 22;

    /// <summary>The activation retires when its epoch has this many tokens left, which is ample for the handover.</summary>
    private const long ReservedTokens = 1L << 32;

    private bool _retiring;

    private void Apply(LockOp op, ShardSession session, TimeSpan now)
    {
        switch (op.Kind)
        {
            case LockOpKind.Acquire:
                Acquire(op, session, now);
                break;
            case LockOpKind.Reclaim:
                Reclaim(op, session, now);
                break;
            case LockOpKind.CheckedIn:
                CheckedIn(session, now);
                break;
            default:
                // The claim may have been lost or refused while the operation was in flight.
                if (session.Claims.TryGetValue(op.Claim, out var claim))
                    Apply(op, claim, now);
                break;
        }
    }

    private void Apply(LockOp op, LockClaim claim, TimeSpan now)
    {
        switch (op.Kind)
        {
            case LockOpKind.Release:
                EndClaim(claim, now);
                break;
            case LockOpKind.Upgrade when claim.Holds && claim.Mode == LockMode.Upgradeable:
                claim.UpgradeAttempt = op.Ticket;
                claim.UpgradingSince = now;
                claim.Queue.BeginUpgrade(claim);
                GrantNext(claim.Queue, now);
                if (claim.Queue.Upgrading == claim)
                {
                    NotifyContended(claim.Queue);
                    OnWaitStarted(claim, now);
                }

                break;
            case LockOpKind.CancelUpgrade:
                claim.Queue.CancelUpgrade(claim);
                GrantNext(claim.Queue, now);
                break;
            case LockOpKind.MoreTokens when claim.Holds && claim.Mode == LockMode.Exclusive && op.Tokens > 0:
                var more = Math.Min(op.Tokens, MaxTokensPerRequest);
                Notify(claim, new LockEvent { Kind = LockEventKind.Tokens, Claim = claim.Id, Token = TakeTokens(more), Tokens = more });
                break;
            default:
                break; // the client's view of the claim was out of date
        }
    }

    private void Acquire(LockOp op, ShardSession session, TimeSpan now)
    {
        var claim = NewClaim(op, session, now);
        var queue = claim.Queue;
        if (claim.Mode == LockMode.Permits && queue.Limit != 0 && queue.Limit != claim.Terms.Limit)
        {
            Refuse(claim, LockReason.LimitDiffers, $"the semaphore {queue.Key.Name} is in use with a limit of {queue.Limit}");
        }
        else if (queue.CanGrantImmediately(claim) && MayGrant(queue, now))
        {
            Grant(claim, now);
        }
        else if (op.NoWait)
        {
            Refuse(claim, LockReason.Busy, null);
        }
        else
        {
            claim.Ticket = LockToken.Of(Epoch, ++_tickets);
            Enqueue(claim, 0, now);
        }
    }

    private LockClaim NewClaim(LockOp op, ShardSession session, TimeSpan now)
    {
        var key = op.Terms!.Key;
        if (!_queues.TryGetValue(key, out var queue))
            _queues.Add(key, queue = new LockQueue(key, _rules));
        var claim = new LockClaim(session, op.Claim, op.Terms)
        {
            Queue = queue,
            Owner = op.Owner,
            OwnerName = op.OwnerName,
            Transaction = op.Transaction,
            NotifyOnContention = op.NotifyOnContention,
            TokensWanted = Math.Clamp(op.Tokens, 1, MaxTokensPerRequest),
            Since = now,
        };
        session.Claims[op.Claim] = claim;
        return claim;
    }

    /// <summary>Queues a claim that has a ticket. <c>known</c> is the client's ticket from an earlier activation, or 0.</summary>
    private void Enqueue(LockClaim claim, long known, TimeSpan now)
    {
        claim.Queue.Enqueue(claim);
        OnWaitStarted(claim, now);
        ConfirmPosition(claim, known, now);
        NotifyContended(claim.Queue);
    }

    /// <summary>
    /// Sends a waiter its ticket, with which it can reclaim its position after a crash. Until the previous activation has noticed that it
    /// was replaced, its clients can overtake waiters here, so new tickets are withheld. Meanwhile, a waiter that lost its earlier position
    /// receives ticket 0.
    /// </summary>
    private void ConfirmPosition(LockClaim claim, long known, TimeSpan now)
    {
        claim.IsPositionConfirmed = _rules.MayConfirmPosition(isAlone: now >= _soleAuthorityAt || claim.Ticket == known);
        if (claim.IsPositionConfirmed || known != 0)
            NotifyQueued(claim, claim.IsPositionConfirmed ? claim.Ticket : 0);
    }

    private void NotifyQueued(LockClaim claim, long ticket) =>
        Notify(claim, new LockEvent { Kind = LockEventKind.Queued, Claim = claim.Id, Ticket = ticket });

    private void Grant(LockClaim claim, TimeSpan now)
    {
        var queue = claim.Queue;
        var count = claim.Mode == LockMode.Exclusive ? claim.TokensWanted : 1;
        queue.Grant(claim, _rules.Token(queue, claim, TakeTokens(count)));
        claim.Since = now;
        _grants++;
        if (claim.Ticket != 0)
            _handOffs++;
        NotifyGranted(claim, count, upgrade: false);
        if (queue.Waiters.Count > 0)
            NotifyContended(queue);
    }

    private void NotifyGranted(LockClaim claim, int count, bool upgrade) => Notify(claim, new LockEvent
    {
        Kind = LockEventKind.Granted,
        Claim = claim.Id,
        Token = claim.Token,
        Tokens = count,
        Ticket = upgrade ? claim.UpgradeAttempt : 0,
    });

    /// <summary>Grants claims in queue order until one has to wait.</summary>
    private void GrantNext(LockQueue queue, TimeSpan now)
    {
        while (queue.Next() is { } next && MayGrant(queue, now))
        {
            if (next == queue.Upgrading)
            {
                queue.Grant(next, _rules.Token(queue, next, TakeTokens(1)));
                NotifyGranted(next, 1, upgrade: true);
            }
            else
            {
                Grant(next, now);
            }
        }
    }

    private void EndClaim(LockClaim claim, TimeSpan now)
    {
        var queue = claim.Queue;
        claim.Session.Claims.Remove(claim.Id);
        queue.Remove(claim);
        GrantNext(queue, now);
        Forget(queue);
    }

    private void Refuse(LockClaim claim, LockReason reason, string? detail) => End(claim, LockEventKind.Refused, reason, detail);

    private void End(LockClaim claim, LockEventKind kind, LockReason reason, string? detail)
    {
        claim.Session.Claims.Remove(claim.Id);
        claim.Queue.Remove(claim);
        Notify(claim, new LockEvent { Kind = kind, Claim = claim.Id, Reason = reason, Detail = detail });
        Forget(claim.Queue);
    }

    /// <summary>
    /// Removes an empty queue. Queues are kept while clients have yet to check in, because recovery needs to know which are settled.
    /// </summary>
    private void Forget(LockQueue queue)
    {
        if (queue.IsEmpty && _awaited == 0)
            _queues.Remove(queue.Key);
    }

    private static bool NeedsContentionNotice(LockClaim holder) => holder is { NotifyOnContention: true, WasNotifiedOfWaiter: false };

    private void NotifyContended(LockQueue queue)
    {
        foreach (var holder in queue.Holders)
        {
            if (holder == queue.Upgrading || !NeedsContentionNotice(holder))
                continue;
            holder.WasNotifiedOfWaiter = true;
            Notify(holder, new LockEvent { Kind = LockEventKind.Wanted, Claim = holder.Id });
        }
    }

    private long TakeTokens(int count)
    {
        var first = _counter + 1;
        _counter += count;
        if (_counter > LockToken.MaxCounter - ReservedTokens && !_retiring)
        {
            _retiring = true;
            _host.Retire();
        }

        return LockToken.Of(Epoch, first);
    }
}
