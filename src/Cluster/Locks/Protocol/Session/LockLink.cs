namespace Cluster.Locks.Protocol;

/// <summary>
/// The client's side of the lock protocol with one shard: its claims, their shared lease, and the pending output. It is a state machine
/// without I/O. The caller passes in messages and monotonic time, calls <see cref="Tick"/> at <see cref="NextDeadline"/>, and sends the
/// messages that <see cref="Take"/> returns. Not thread-safe.
/// </summary>
/// <remarks>
/// One keep-alive for all of a client's locks, and the check-in after a failover, follow Chubby (M. Burrows, OSDI 2006, sections 2.8 and
/// 2.9). As in Chubby and etcd, a lease expires on the client before it can expire on the server. Operations and events have sequence
/// numbers, so each is applied exactly once.
/// </remarks>
internal sealed partial class LockLink
{
    private readonly LockTimes _times;
    private readonly LockLinkSettings _settings;
    private readonly Dictionary<long, Claim> _claims = [];
    private readonly List<Claim> _granted = [];
    private readonly List<Claim> _noWaitUpgrades = [];
    private readonly ReliableOutbox<LockOp> _ops = new();
    private int _held;
    private int _unconfirmed;
    private long _epoch;
    private int _link;
    private long _key;
    private long _eventsThrough;
    private long _checkIn;
    private long _closing;
    private TimeSpan _lease;

    public LockLink(int shard, Guid session, string route, string label, LockTimes times, LockLinkSettings settings)
    {
        Shard = shard;
        Session = session;
        Route = route;
        Label = label;
        _times = times;
        _settings = settings;
    }

    public int Shard { get; }

    public Guid Session { get; }

    public string Route { get; }

    public string Label { get; }

    public LinkState State { get; private set; }

    /// <summary>When the lease of all held claims expires unless it is renewed, on the client's clock.</summary>
    public TimeSpan HeldUntil { get; private set; }

    /// <summary>A copy of the claims, in request order.</summary>
    public IReadOnlyList<Claim> Claims => [.. _claims.Values.OrderBy(c => c.Id)];

    /// <summary>Requests a lock. Claim numbers must increase.</summary>
    public void Acquire(Claim claim, TimeSpan now)
    {
        _claims.Add(claim.Id, claim);
        if (State == LinkState.Open)
            Enqueue(AcquireOp(claim), now, urgent: true);
        else if (State == LinkState.Closed)
            Greet();
    }

    /// <summary>
    /// Releases a held claim or withdraws a waiting one. The claim ends immediately, and later events for it are ignored. With
    /// <paramref name="lazily"/>, the release may be delayed briefly to share a message.
    /// </summary>
    public void Release(Claim claim, bool lazily, TimeSpan now)
    {
        if (claim.State == ClaimState.Ended)
            return;
        End(claim);
        if (State == LinkState.Open)
            Enqueue(new LockOp { Kind = LockOpKind.Release, Claim = claim.Id }, now, urgent: !lazily);
    }

    /// <summary>
    /// Requests an upgrade of a held, upgradeable claim. With <paramref name="noWait"/>, the upgrade is refused if readers block it.
    /// </summary>
    public void Upgrade(Claim claim, bool noWait, TimeSpan now)
    {
        if (claim.State != ClaimState.Held || claim.Mode != LockMode.Upgradeable || claim.Upgrading)
            throw new InvalidOperationException($"Only a held, upgradeable claim that is not being upgraded can be upgraded, not {claim}.");
        claim.Upgrading = true;
        claim.UpgradeAttempt++;
        _noWaitUpgrades.Remove(claim);
        if (noWait)
            _noWaitUpgrades.Add(claim);
        if (State == LinkState.Open)
        {
            Enqueue(UpgradeOp(claim), now, urgent: true);
            claim.UpgradeOp = _ops.Last;
        }
    }

    /// <summary>Gives up waiting for an upgrade; the claim stays upgradeable.</summary>
    public void CancelUpgrade(Claim claim, TimeSpan now)
    {
        if (claim.State != ClaimState.Held || !claim.Upgrading)
            return;
        claim.Upgrading = false;
        if (State == LinkState.Open)
            Enqueue(new LockOp { Kind = LockOpKind.CancelUpgrade, Claim = claim.Id }, now, urgent: true);
    }

    /// <summary>Asks for more tokens for a held, exclusive claim.</summary>
    public void AskForTokens(Claim claim, int count, TimeSpan now)
    {
        claim.PendingTokens = count;
        if (claim.State == ClaimState.Held && State == LinkState.Open)
            Enqueue(new LockOp { Kind = LockOpKind.MoreTokens, Claim = claim.Id, Tokens = count }, now, urgent: true);
    }

    /// <summary>Whether the shard's view of a claim matches the client's.</summary>
    public bool Confirms(ClaimQuestion question)
    {
        if (!_claims.TryGetValue(question.Claim, out var claim))
            return false;
        if (question.Holds)
            return true; // the grant may still be in flight
        return question.UpgradeAttempt == 0
            ? claim is { State: ClaimState.Waiting, Token: 0 }
            : claim.Upgrading && claim.UpgradeAttempt == question.UpgradeAttempt;
    }

    /// <summary>Ends the session at this shard. All claims are given up.</summary>
    public void Close(TimeSpan now)
    {
        foreach (var claim in Claims)
            Release(claim, lazily: false, now);
        if (State == LinkState.Open)
        {
            Enqueue(new LockOp { Kind = LockOpKind.Close }, now, urgent: true);
            _closing = _ops.Last;
        }
        else
        {
            MarkClosed();
        }
    }

    /// <summary>Ends held claims if the lease has expired, and closes an idle link.</summary>
    public void Tick(TimeSpan now)
    {
        ExpireClaims(now);
        var isIdle = State == LinkState.Open && _claims.Count == 0 && _ops.IsEmpty;
        if (isIdle && now >= _lastUsed + _settings.CloseWhenIdleFor)
            Close(now);
    }

    private static LockOp AcquireOp(Claim claim) => new()
    {
        Kind = LockOpKind.Acquire,
        Claim = claim.Id,
        Terms = claim.Terms,
        Owner = claim.Owner,
        OwnerName = claim.OwnerName,
        Transaction = claim.Transaction,
        NoWait = claim.NoWait,
        NotifyOnContention = claim.NotifyOnContention,
        Tokens = claim.TokensWanted,
    };

    private static LockOp UpgradeOp(Claim claim) => new() { Kind = LockOpKind.Upgrade, Claim = claim.Id, Ticket = claim.UpgradeAttempt };

    private void ExpireClaims(TimeSpan now)
    {
        if (_held == 0 || now < HeldUntil)
            return;
        foreach (var claim in Claims.Where(c => c.State == ClaimState.Held))
        {
            // The shard may not have noticed; without this it would hold the claim for as long as the session lives.
            Release(claim, lazily: false, now);
            claim.Listener.Lost(claim, LockReason.Expired, null);
        }
    }

    private void End(Claim claim)
    {
        if (claim.State == ClaimState.Held)
            _held--;
        else if (claim.Token != 0)
            _unconfirmed--;
        claim.State = ClaimState.Ended;
        _claims.Remove(claim.Id);
    }

    private void Greet()
    {
        State = LinkState.Greeting;
        _link++;
        _eventsThrough = 0;
        ForgetStream();
    }

    private void MarkClosed()
    {
        State = LinkState.Closed;
        ForgetStream();
    }

    private void ForgetStream()
    {
        _key = 0;
        _closing = 0;
        _ops.Restart();
        RestartSending();
    }
}
