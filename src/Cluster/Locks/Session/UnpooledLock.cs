using Cluster.Locks.Protocol;
using Cluster.Transactions.Protocol;

namespace Cluster.Locks.Session;

/// <summary>
/// A claim that belongs to a single caller. A reentrant owner may have several handles to it. Used only under the shard's lock.
/// </summary>
internal sealed class UnpooledLock(
    ClientShard shard, LockTerms terms, LocalWaiter waiter, LockOwner? owner, TransactionOrigin? transaction = null)
    : IClaimListener, IClaimManager
{
    private readonly List<LockHandle> _handles = new(1);
    private Claim? _claim;
    private TaskCompletionSource<bool>? _upgrade;
    private bool _isContended;

    public void Ask(TimeSpan now)
    {
        _claim = new Claim(shard.Session.NextClaim(), terms, this)
        {
            NoWait = waiter.NoWait,
            Owner = owner?.Number ?? 0,
            OwnerName = owner?.Name ?? (transaction is null ? null : $"transaction {transaction.Id.Name}"),
            Transaction = transaction,
            NotifyOnContention = true,
        };
        shard.Link.Acquire(_claim, now);
    }

    /// <summary>Returns another handle for the owner, or null if it no longer holds the lock.</summary>
    /// <exception cref="DeadlockException">The held mode does not cover the request, so the owner would wait for itself.</exception>
    public LockHandle? Reenter(LockMode mode, TimeSpan now)
    {
        if (_claim is not { State: ClaimState.Held } || now >= shard.Link.HeldUntil)
            return null;
        if (mode != LockMode.Shared && !(mode == LockMode.Exclusive && _claim.Mode == LockMode.Exclusive))
        {
            throw LockErrors.Refused(
                terms, LockReason.Deadlock,
                    $"{owner} requested it in mode {mode} while already holding it in the conflicting mode {_claim.Mode}");
        }

        return NewHandle(_claim);
    }

    public bool GiveUp(LocalWaiter giving, TimeSpan now)
    {
        if (_handles.Count > 0 || waiter.Task.IsCompleted)
            return false;
        shard.Link.Release(_claim!, lazily: false, now);
        return true;
    }

    public void Release(LockHandle handle, TimeSpan now)
    {
        _handles.Remove(handle);
        if (_handles.Count > 0)
            return;
        Forget();
        shard.Link.Release(_claim!, lazily: !_isContended, now);
    }

    /// <summary>
    /// Requests an upgrade. Completes with true when it is granted, or false if <paramref name="noWait"/> is set and it is blocked.
    /// </summary>
    public Task<bool> Upgrade(bool noWait, TimeSpan now)
    {
        if (_claim!.State != ClaimState.Held)
            throw new LeaseLostException($"The lock {terms.Name} is no longer held, and cannot be upgraded.");
        if (_claim.Mode == LockMode.Exclusive)
            return Task.FromResult(true);
        if (_claim.Upgrading)
            throw new InvalidOperationException($"The lock {terms.Name} is already being upgraded.");
        _upgrade = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        shard.Link.Upgrade(_claim, noWait, now);
        return _upgrade.Task;
    }

    /// <summary>Cancels a pending upgrade. Returns false if the upgrade has already completed or the lock was lost.</summary>
    public bool GiveUpUpgrade(TimeSpan now)
    {
        if (_claim is not { State: ClaimState.Held, Upgrading: true })
            return false;
        shard.Link.CancelUpgrade(_claim, now);
        return true;
    }

    void IClaimListener.Queued(Claim claim)
    {
    }

    void IClaimListener.Granted(Claim claim)
    {
        if (_handles.Count == 0)
        {
            if (owner is { IsReentrant: true } && terms.Mode != LockMode.Permits)
                owner.Took(shard.Session, terms.Key, this);
            waiter.TrySetResult(NewHandle(claim));
        }
        else
        {
            foreach (var handle in _handles)
                handle.Upgraded(claim.Token);
            _upgrade?.TrySetResult(true);
        }
    }

    void IClaimListener.Refused(Claim claim, LockReason reason, string? detail)
    {
        if (claim.State == ClaimState.Held && reason == LockReason.Busy)
            _upgrade?.TrySetResult(false);
        else if (claim.State == ClaimState.Held)
            _upgrade?.TrySetException(LockErrors.Refused(terms, reason, detail));
        else if (reason == LockReason.Busy)
            waiter.TrySetResult(null);
        else if (reason is LockReason.Broken or LockReason.Expired)
            shard.Later(Ask); // the grant was revoked before the caller received it, so request it again
        else
            waiter.TrySetException(LockErrors.Refused(terms, reason, detail));
    }

    void IClaimListener.Lost(Claim claim, LockReason reason, string? detail)
    {
        Forget();
        foreach (var handle in _handles)
            handle.MarkLost(reason, detail);
        _upgrade?.TrySetException(new LeaseLostException($"The lock {terms.Name} was lost during its upgrade."));
    }

    void IClaimListener.Contended(Claim claim) => _isContended = true;

    void IClaimListener.MoreTokens(Claim claim, long first, int count)
    {
    }

    private LockHandle NewHandle(Claim claim)
    {
        var handle = claim.Mode == LockMode.Upgradeable && _handles.Count == 0
            ? new UpgradeableLockHandle(shard, this, terms.Name, claim.Token)
            : new LockHandle(shard, this, terms.Name, claim.Mode, claim.Token);
        _handles.Add(handle);
        return handle;
    }

    private void Forget() => owner?.RemoveHeld(shard.Session, terms.Key, this);
}
