using Cluster.Locks.Protocol;

namespace Cluster.Silo.Locks.Protocol;

/// <summary>Storage requests: checking that the activation still owns the record, and saving its list of clients.</summary>
internal sealed partial class LockShard
{
    private readonly List<LockRequest> _deferred = [];
    private readonly List<ShardSession> _inSave = [];
    private TimeSpan _checkedAt;
    private TimeSpan _storageRetryAt = TimeSpan.MinValue;
    private bool _checking;
    private bool _checkWanted;
    private bool _saving;
    private bool _saveWanted;
    private bool _hasDeferredGrants;
    private long _observedEpoch;
    private TimeSpan _observedAt;

    /// <summary>Whether storage has lost data: a client reported a higher epoch, but a later check found no successor.</summary>
    private bool IsOutdated => _observedEpoch > Epoch && _checkedAt > _observedAt;

    /// <summary>Called when a check that began at <paramref name="beganAt"/> confirms this activation's epoch.</summary>
    public void Checked(TimeSpan beganAt, TimeSpan now)
    {
        _checking = false;
        Confirmed(beganAt, now);
    }

    /// <summary>Called when a check could not read storage. Schedules a retry.</summary>
    public void CheckFailed(TimeSpan now)
    {
        _checking = false;
        if (_stopped)
            return;
        _checkWanted = true;
        RetryStorage(now);
    }

    /// <summary>
    /// Called when a write that began at <paramref name="beganAt"/> succeeds. The write was conditional, so it also counts as a check.
    /// </summary>
    public void Saved(TimeSpan beganAt, TimeSpan now)
    {
        _saving = false;
        if (_stopped)
        {
            // The next activation applies the breaks that are in the record.
            foreach (var (broken, done) in _pendingBreaks)
                done(broken);
            _pendingBreaks.Clear();
            return;
        }

        foreach (var session in _inSave)
        {
            session.IsRecorded = true;
            if (session.State == SessionState.Joining && _sessions.GetValueOrDefault(session.Id) == session)
                SendWelcome(session);
        }

        _inSave.Clear();
        CompleteLeases(now);
        CompleteBreaks(now);
        Confirmed(beganAt, now);
    }

    /// <summary>Called when the outcome of a write is unknown. Schedules a retry.</summary>
    public void SaveFailed(TimeSpan now)
    {
        _saving = false;
        if (_stopped)
            return;
        _saveWanted = true;
        _inSave.Clear();
        RetryStorage(now);
    }

    /// <summary>
    /// Stops the activation gracefully, and returns a record from which its successor can resume immediately. If that record is never
    /// written, the successor falls back to crash recovery.
    /// </summary>
    public LockShardRecord HandOver(TimeSpan now)
    {
        var complete = _awaited == 0 && !_stopped;
        Stop();
        if (IsOutdated)
            return LockShardRecord.AfterLoss([Record() with { Epoch = _observedEpoch }]);

        var claims = _sessions.Values.Where(s => s.IsRecorded).SelectMany(s => s.Claims.Values);
        return Record() with
        {
            MayHaveRival = now < _soleAuthorityAt,
            Claims = complete ? [.. claims.Select(Recorded)] : null,
        };
    }

    private static RecordedClaim Recorded(LockClaim claim) => new(
        claim.Session.Id,
        claim.Id,
        claim.Terms,
        claim.Owner,
        claim.Token,
        claim.Ticket,
        claim.NotifyOnContention,
        claim.TokensWanted,
        claim.Queue.Upgrading == claim,
        claim.Upgraded,
        claim.OwnerName,
        claim.Transaction);

    private void Confirmed(TimeSpan beganAt, TimeSpan now)
    {
        if (_stopped)
            return;
        LeaseChanges++;
        if (beganAt > _checkedAt)
            _checkedAt = beganAt;
        if (IsOutdated)
        {
            _host.Retire();
            return;
        }

        if (_hasDeferredGrants && HasAuthority(now))
        {
            _hasDeferredGrants = false;
            GrantDeferred(now);
        }

        LockRequest[] waited = [.. _deferred];
        _deferred.Clear();
        foreach (var request in waited)
            Handle(request, now);
        Tick(now);
    }

    /// <summary>Notes an epoch that a client reports. Ignores the upper half of the range, so no client can exhaust it.</summary>
    private void ObserveEpoch(long epoch, TimeSpan now)
    {
        if (epoch > _observedEpoch && epoch <= LockToken.MaxEpoch / 2 && !IsOutdated)
            (_observedEpoch, _observedAt) = (epoch, now);
    }

    /// <summary>
    /// Whether the shard may grant and renew now. Starts a background check once half of the authority period has passed.
    /// </summary>
    private bool HasAuthority(TimeSpan now)
    {
        if (now >= _checkedAt + (_times.Authority / 2))
            AskForCheck();
        return _times.HasAuthority(_checkedAt, now) && !IsOutdated;
    }

    private bool MayGrant(LockQueue queue, TimeSpan now)
    {
        if (!_rules.MayGrant(queue, _awaited, now >= _windowEnd))
            return false;
        if (HasAuthority(now))
            return true;
        _hasDeferredGrants = true;
        return false;
    }

    /// <summary>Defers a message until the check completes. A later message on the same link supersedes an earlier one.</summary>
    private void Defer(LockRequest request)
    {
        _deferred.RemoveAll(r => r.Session == request.Session && r.Link == request.Link && r.Beat <= request.Beat);
        _deferred.Add(request);
    }

    private void AskForCheck()
    {
        if (_checking || _stopped)
            return;
        if (_checkWanted)
            return; // the retry of a failed check is already scheduled
        _checking = true;
        _host.Check();
    }

    private void AskForSave()
    {
        _saveWanted = true;
        if (_saving || _storageRetryAt != TimeSpan.MinValue)
            return;
        _saveWanted = false;
        _saving = true;
        _breaksInSave = _pendingBreaks.Count;
        _inSave.Clear();
        _inSave.AddRange(_sessions.Values.Where(s => !s.IsRecorded && s.Route is not null));
        foreach (var lease in _leases.Values)
            lease.SavedStage = lease.Stage;
        _host.Save(Record());
    }

    private LockShardRecord Record() => new()
    {
        Epoch = Epoch,
        Owner = _owner,
        LeasesLast = _awaited > 0 ? _leasesLast : _times.RecoveryWait,
        Sessions = [.. _sessions.Values.Where(s => s.Route is not null).Select(s => new RecordedSession(s.Id, s.Route!, s.Label))],
        Leases = [.. StoredLeases.Select(lease => lease.Terms with { Token = lease.Claim.Token })],
        Breaks = [.. _breaks],
    };

    private void RetryStorage(TimeSpan now)
    {
        _storageRetryAt = now + _settings.StorageRetryAfter;
        WakeAt(_storageRetryAt);
    }

    private void TickStorage(TimeSpan now)
    {
        if (now < _storageRetryAt)
        {
            WakeAt(_storageRetryAt);
            return;
        }

        _storageRetryAt = TimeSpan.MinValue;
        if (_checkWanted)
        {
            _checkWanted = false;
            AskForCheck();
        }

        if (_saveWanted && !_saving)
            AskForSave();
    }
}
