namespace Cluster.Locks.Protocol;

/// <summary>Handles a shard's messages.</summary>
internal sealed partial class LockLink
{
    /// <summary>Handles a message from the shard, which may come from a replaced activation.</summary>
    public void Receive(LockReply reply, TimeSpan now)
    {
        // Expire first: a message from before a pause must not revive a lease that expired during it.
        ExpireClaims(now);
        if (reply.Session != Session || reply.Epoch < _epoch)
            return;

        if (reply.Epoch > _epoch)
        {
            _epoch = reply.Epoch;
            if (reply.Kind != LockReplyKind.Welcome || State != LinkState.Greeting || reply.Link != _link)
            {
                Greet();
                return;
            }
        }

        switch (reply.Kind)
        {
            case LockReplyKind.CheckIn when State == LinkState.Closed:
                Greet();
                break;
            case LockReplyKind.Welcome when State == LinkState.Greeting && reply.Link == _link:
                Open(reply, now);
                break;
            case LockReplyKind.Unknown when State == LinkState.Open && reply.Link == _link:
                StartOver(now);
                break;
            case LockReplyKind.Stream when State == LinkState.Open && reply.Link == _link:
                HandleStream(reply, now);
                break;
            default:
                break; // from an earlier link, or a duplicate
        }
    }

    /// <summary>
    /// Handles the welcome: checks in with the existing claims, then sends the pending requests. Only locks that are still held now, after
    /// the new epoch was acquired, are reclaimed. That makes the reclaim safe: the replaced activation cannot have revoked the lease, and
    /// no activation will grant the lock to another client.
    /// </summary>
    private void Open(LockReply reply, TimeSpan now)
    {
        State = LinkState.Open;
        _key = reply.Key;
        _lease = reply.Lease;
        RestartSending();
        foreach (var claim in _claims.Values.Where(c => c.State == ClaimState.Held || c.Ticket != 0).OrderBy(c => c.Id))
        {
            if (claim.State != ClaimState.Held && claim.Token != 0)
            {
                claim.Token = 0;
                _unconfirmed--;
            }

            _ops.Add(AcquireOp(claim) with
            {
                Kind = LockOpKind.Reclaim,
                Terms = claim.Upgraded ? claim.Terms with { Mode = LockMode.Exclusive } : claim.Terms,
                Token = claim.Token,
                Ticket = claim.Ticket,
            });
            if (claim.Upgrading)
            {
                _ops.Add(UpgradeOp(claim));
                claim.UpgradeOp = _ops.Last;
            }
        }

        Enqueue(new LockOp { Kind = LockOpKind.CheckedIn }, now, urgent: true);
        _checkIn = _ops.Last;
        foreach (var claim in _claims.Values.Where(c => c.PendingTokens > 0).OrderBy(c => c.Id))
            AskForTokens(claim, claim.PendingTokens, now);
        foreach (var claim in _claims.Values.Where(c => c.State == ClaimState.Waiting && c.Ticket == 0).OrderBy(c => c.Id))
        {
            if (claim.Token != 0)
            {
                claim.Token = 0;
                _unconfirmed--;
            }

            _ops.Add(AcquireOp(claim));
        }
    }

    /// <summary>The shard no longer has this session. Held locks are lost, and waiters go to the end of their queues.</summary>
    private void StartOver(TimeSpan now)
    {
        foreach (var claim in Claims)
        {
            if (claim.State == ClaimState.Held)
            {
                End(claim);
                claim.Listener.Lost(claim, LockReason.Expired, null);
            }
            else
            {
                claim.Ticket = 0;
            }
        }

        if (_claims.Count == 0)
            MarkClosed();
        else
            Greet();
        _lastUsed = now;
    }

    private void HandleStream(LockReply reply, TimeSpan now)
    {
        _ops.Acknowledge(reply.OpsThrough);
        if (reply.AcknowledgedHeartbeat >= _lastSent)
            _unanswered = false;
        if (_closing != 0 && reply.OpsThrough >= _closing)
        {
            // Claims made since the close start a new session.
            StartOver(now);
            return;
        }

        for (var i = 0; i < reply.Events.Length; i++)
        {
            var number = reply.FirstEvent + i;
            if (number != _eventsThrough + 1)
                continue;
            _eventsThrough = number;
            _acknowledgeDue = Earlier(_acknowledgeDue, now + _settings.AcknowledgeAfter);
            if (_claims.TryGetValue(reply.Events[i].Claim, out var claim))
                Apply(reply.Events[i], claim);
            else if (reply.Events[i].Kind == LockEventKind.Wanted && _lazyDue != TimeSpan.MaxValue)
                _urgent = true; // a lazily released lock has a waiter
        }

        RefuseNoWaitUpgrades(reply.OpsThrough, now);

        // A heartbeat from before the check-in was applied does not renew the reclaimed locks.
        if (reply.OpsThrough >= _checkIn)
        {
            var until = _times.HeldUntil(reply.AcknowledgedHeartbeat, now, _lease);
            if (until > HeldUntil)
                HeldUntil = until;
            Confirm(now);
        }
    }

    /// <summary>
    /// Cancels the no-wait upgrades that the shard acknowledged without granting them in the same message. Shards always queue a blocked
    /// upgrade, so the client implements no-wait itself.
    /// </summary>
    private void RefuseNoWaitUpgrades(long opsThrough, TimeSpan now)
    {
        if (_noWaitUpgrades.Count == 0)
            return;
        foreach (var claim in _noWaitUpgrades.FindAll(c => c.State != ClaimState.Held || !c.Upgrading || c.UpgradeOp <= opsThrough))
        {
            _noWaitUpgrades.Remove(claim);
            if (claim.State != ClaimState.Held || !claim.Upgrading)
                continue;
            CancelUpgrade(claim, now);
            claim.Listener.Refused(claim, LockReason.Busy, null);
        }
    }

    private void Apply(LockEvent news, Claim claim)
    {
        switch (news.Kind)
        {
            case LockEventKind.Queued:
                claim.Ticket = news.Ticket;
                claim.Listener.Queued(claim);
                break;
            case LockEventKind.Granted when claim.State == ClaimState.Held:
                // Ignore the grant of a canceled upgrade. The cancellation will revert it at the shard.
                if (!claim.Upgrading || news.Ticket != claim.UpgradeAttempt)
                    break;
                claim.Upgrading = false;
                claim.Upgraded = true;
                claim.Token = news.Token;
                claim.Listener.Granted(claim);
                break;
            case LockEventKind.Granted:
                if (claim.Token == 0)
                {
                    _unconfirmed++;
                    _granted.Add(claim);
                }

                claim.Token = news.Token;
                claim.Tokens = news.Tokens;
                break;
            case LockEventKind.Refused when claim.State == ClaimState.Held:
                if (!claim.Upgrading || news.Ticket != claim.UpgradeAttempt)
                    break;
                claim.Upgrading = false;
                claim.Listener.Refused(claim, news.Reason, news.Detail);
                break;
            case LockEventKind.Refused:
                End(claim);
                claim.Listener.Refused(claim, news.Reason, news.Detail);
                break;
            case LockEventKind.Lost:
                var held = claim.State == ClaimState.Held;
                End(claim);
                if (held)
                    claim.Listener.Lost(claim, news.Reason, news.Detail);
                else
                    claim.Listener.Refused(claim, news.Reason, news.Detail);
                break;
            case LockEventKind.Wanted:
                claim.Listener.Contended(claim);
                break;
            case LockEventKind.Tokens:
                claim.PendingTokens = 0;
                claim.Listener.MoreTokens(claim, news.Token, news.Tokens);
                break;
            default:
                throw new InvalidOperationException($"Unknown event {news.Kind}.");
        }
    }

    /// <summary>Reports grants to their listeners if the lease is valid. A late grant waits for the next renewal.</summary>
    private void Confirm(TimeSpan now)
    {
        if (_unconfirmed > 0 && now >= HeldUntil)
            return;
        foreach (var claim in _granted)
        {
            // The claim has ended, or its grant was discarded when the link reopened.
            if (claim.State != ClaimState.Waiting || claim.Token == 0)
                continue;
            claim.State = ClaimState.Held;
            _unconfirmed--;
            _held++;
            claim.Listener.Granted(claim);
        }

        _granted.Clear();
    }
}
