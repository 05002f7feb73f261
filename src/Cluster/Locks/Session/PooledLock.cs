using System.Diagnostics.CodeAnalysis;
using Cluster.Locks.Protocol;

namespace Cluster.Locks.Session;

/// <summary>
/// An exclusive lock for which this process's callers share one claim. While the process holds the claim, it passes the lock among its
/// callers without messages, and gives each its own token. If another process is waiting, it releases the claim once it has served
/// <see cref="ClusterLocksClientOptions.PassedOnLocally"/> queued callers since the grant. A sticky lock is kept after the last caller
/// until another process requests it. Used only under the shard's lock.
/// </summary>
[SuppressMessage(
    "Design", "CA1001:Types that own disposable fields should be disposable", Justification = "The caller disposes of the handle.")]
internal sealed class PooledLock(ClientShard shard, LockTerms terms) : IClaimListener, IClaimManager
{
    private const int FirstTokens = 64;
    private const int MaxTokens = 1 << 22;

    private readonly LinkedList<LocalWaiter> _waiters = new();
    private Claim? _claim;
    private LockHandle? _holder;
    private TokenRange _tokens;
    private TokenRange _nextTokens;
    private int _tokensWanted = FirstTokens;
    private bool _askedForTokens;
    private bool _isContended;
    private int _passedOn;

    /// <summary>Whether to keep the claim while no local caller uses it.</summary>
    public bool IsSticky { get; set; }

    /// <summary>When the sticky lock became idle, or the maximum value while it is in use.</summary>
    public TimeSpan IdleSince { get; private set; } = TimeSpan.MaxValue;

    /// <summary>Acquires the lock if this process has the claim and no local caller is ahead. Otherwise returns null.</summary>
    public LockHandle? TryTake(TimeSpan now)
    {
        var isFree = _holder is null && _waiters.Count == 0;
        return isFree && IsHere(now) ? Take(now) : null;
    }

    public void Enqueue(LocalWaiter waiter, TimeSpan now)
    {
        if (waiter.NoWait && (_holder is not null || _waiters.Count > 0))
        {
            waiter.TrySetResult(null);
            return;
        }

        waiter.Node = _waiters.AddLast(waiter);
        if (_claim is null)
            Ask(now);
    }

    public bool GiveUp(LocalWaiter waiter, TimeSpan now)
    {
        if (waiter.Node?.List is null)
            return false;
        _waiters.Remove(waiter.Node);
        if (_waiters.Count == 0 && _claim is { State: ClaimState.Waiting })
            ReleaseClaim(now);
        else
            Next(now);
        return true;
    }

    public void Release(LockHandle handle, TimeSpan now)
    {
        if (_holder != handle)
            return; // the lock was already lost
        _holder = null;
        Next(now);
    }

    public void ReleaseIfIdle(TimeSpan now)
    {
        if (_holder is null && _waiters.Count == 0 && _claim is not null)
            ReleaseClaim(now);
    }

    void IClaimListener.Queued(Claim claim)
    {
    }

    void IClaimListener.Granted(Claim claim)
    {
        _tokens = new TokenRange(claim.Token, claim.Tokens);
        _nextTokens = default;
        _askedForTokens = false;
        _passedOn = 0;
        shard.Later(Next);
    }

    void IClaimListener.Refused(Claim claim, LockReason reason, string? detail)
    {
        _claim = null;
        if (reason == LockReason.Busy)
            RefuseNoWaitCallers();
        shard.Later(Next);
    }

    void IClaimListener.Lost(Claim claim, LockReason reason, string? detail)
    {
        _claim = null;
        _holder?.MarkLost(reason, detail);
        _holder = null;
        shard.Later(Next);
    }

    void IClaimListener.Contended(Claim claim)
    {
        _isContended = true;
        shard.Later(ReleaseIfIdle);
    }

    void IClaimListener.MoreTokens(Claim claim, long first, int count)
    {
        _askedForTokens = false;
        _nextTokens = new TokenRange(first, count);
        if (_holder is null)
            shard.Later(Next);
    }

    /// <summary>If no local caller holds the lock, passes it on, or requests, keeps or releases the claim.</summary>
    private void Next(TimeSpan now)
    {
        if (_holder is not null)
            return;
        if (_waiters.First is null)
        {
            if (_claim is { State: ClaimState.Held } && (!IsSticky || _isContended))
                ReleaseClaim(now);
            else if (_claim is null)
                Forget();
            else
                IdleSince = now;
            return;
        }

        if (_claim is null)
        {
            Ask(now);
        }
        else if (_claim.State == ClaimState.Held)
        {
            if (_isContended && _passedOn >= shard.Session.Options.PassedOnLocally)
            {
                shard.Link.Release(_claim, lazily: false, now);
                Ask(now);
            }
            else if (IsHere(now))
            {
                if (_passedOn++ > 0)
                    LockTelemetry.PassOn();
                var waiter = _waiters.First.Value;
                _waiters.RemoveFirst();
                waiter.SetResult(Take(now));
            }
        }
    }

    private bool IsHere(TimeSpan now) =>
        _claim is { State: ClaimState.Held } && now < shard.Link.HeldUntil
            && !(_isContended && _passedOn >= shard.Session.Options.PassedOnLocally)
        && (_tokens.Count > 0 || _nextTokens.Count > 0);

    private LockHandle Take(TimeSpan now)
    {
        if (_tokens.Count == 0)
            (_tokens, _nextTokens) = (_nextTokens, default);
        _holder = new LockHandle(shard, this, terms.Name, LockMode.Exclusive, _tokens.Take());
        IdleSince = TimeSpan.MaxValue;
        if (_tokens.Count < _tokensWanted / 2 && _nextTokens.Count == 0 && !_askedForTokens)
            AskForTokens(now);
        return _holder;
    }

    /// <summary>Prefetches tokens so that callers need not wait. Each request is larger, so that messages become rare.</summary>
    private void AskForTokens(TimeSpan now)
    {
        _askedForTokens = true;
        _tokensWanted = Math.Min(_tokensWanted * 4, MaxTokens);
        shard.Link.AskForTokens(_claim!, _tokensWanted, now);
    }

    private void Ask(TimeSpan now)
    {
        _claim = new Claim(shard.Session.NextClaim(), terms, this)
        {
            NoWait = _waiters.First!.Value.NoWait,
            NotifyOnContention = true,
            TokensWanted = FirstTokens,
        };
        _tokensWanted = FirstTokens;

        // Not reset on the grant: the link reports a waiter before a grant in the same message, and the shard reports it only once.
        _isContended = false;
        shard.Link.Acquire(_claim, now);
    }

    private void ReleaseClaim(TimeSpan now)
    {
        shard.Link.Release(_claim!, lazily: !_isContended && _claim!.State == ClaimState.Held, now);
        _claim = null;
        Forget();
    }

    private void RefuseNoWaitCallers()
    {
        for (var node = _waiters.First; node is not null;)
        {
            var next = node.Next;
            if (node.Value.NoWait)
            {
                _waiters.Remove(node);
                node.Value.TrySetResult(null);
            }

            node = next;
        }
    }

    /// <summary>Removes the unused lock from the pool.</summary>
    private void Forget()
    {
        if (shard.Pooled.TryGetValue(terms.Name, out var current) && current == this)
            shard.Pooled.Remove(terms.Name);
    }
}
