using Cluster.Locks;
using Cluster.Locks.Protocol;

namespace Cluster.Silo.Locks.Protocol;

/// <summary>
/// Leases of callers without a session. Such a caller cannot check in after a crash, so the record lists its lock. Acquiring and ending a
/// lease each write the record, and renewing does not.
/// </summary>
internal sealed partial class LockShard
{
    private const string LeaseLabel = "lease";

    /// <summary>The total length of the leases' names, request IDs and owners. It keeps the record within a register.</summary>
    private const int MaxLeaseCharacters = 150_000;

    private readonly Dictionary<(string Name, string Request), ShardLease> _leases = [];
    private long _leaseClaims;
    private int _leaseCharacters;

    /// <summary>Increases whenever repeating a <see cref="Lease"/> call may give another outcome.</summary>
    public long LeaseChanges { get; private set; }

    private IEnumerable<ShardLease> StoredLeases => _leases.Values.Where(lease => lease.Stage is LeaseStage.Storing or LeaseStage.Held);

    /// <summary>Handles a call that arrived at <paramref name="since"/>. The host repeats it until it is decided.</summary>
    /// <exception cref="LockRefusedException">The request conflicts with another, or the shard is full.</exception>
    public LeaseAnswer Lease(LeaseCall call, TimeSpan since, TimeSpan now)
    {
        if (_stopped || !HasAuthority(now))
            return new(LeaseOutcome.Undecided);

        var lease = _leases.GetValueOrDefault((call.Name, call.Request));
        var answer = call.Terms is not null ? AcquireLease(lease ?? RequestLease(call, now), call, now)
            : lease is null || lease.Claim.Token != call.Token || lease.Stage < LeaseStage.Held ? NoLease(since)
            : call.IsRelease ? EndLease(lease, LeaseOutcome.Released, now)
            : RenewLease(lease, now);
        Flush(now);
        return answer;
    }

    private ShardLease RequestLease(LeaseCall call, TimeSpan now)
    {
        var terms = new RecordedLease(call.Request, call.Terms!, call.Duration ?? _times.Lease, call.Owner);
        if (_queues.GetValueOrDefault(terms.Terms.Key) is { Limit: > 0 and var limit } && limit != terms.Terms.Limit)
            throw new LockRefusedException($"The semaphore {call.Name} is in use with a limit of {limit}. All its users must agree on it.");

        if (_leaseCharacters + LengthOf(terms) > MaxLeaseCharacters)
            throw new LockRefusedException($"The shard of {call.Name} is full, with {_leases.Count} leases. Retry when some have ended.");

        var lease = AddLease(terms, now);
        if (lease.Claim.Queue.CanGrantImmediately(lease.Claim) && MayGrant(lease.Claim.Queue, now))
        {
            Grant(lease.Claim, now);
        }
        else if (call.Wait > TimeSpan.Zero)
        {
            lease.Claim.Ticket = LockToken.Of(Epoch, ++_tickets);
            Enqueue(lease.Claim, 0, now);
        }

        return lease;
    }

    private LeaseAnswer AcquireLease(ShardLease lease, LeaseCall call, TimeSpan now)
    {
        if (lease.Terms.Terms != call.Terms)
            throw new LockRefusedException($"The request ID is in use for {call.Name} in another mode. Use a new ID for each acquisition.");

        if (lease.Stage != LeaseStage.Requested)
            return RenewLease(lease, now);

        if (lease.Claim.Holds)
        {
            lease.Stage = _rules.StageOfNewLease;
            AskForSave();
            return RenewLease(lease, now);
        }

        if (call.Wait == TimeSpan.Zero)
            return EndLease(lease, LeaseOutcome.Absent, now);

        WakeAt(lease.Claim.Session.LeaseEnd = now + _settings.LeasePollTimeout);
        return new(LeaseOutcome.Queued);
    }

    private LeaseAnswer RenewLease(ShardLease lease, TimeSpan now)
    {
        if (lease.Stage != LeaseStage.Held)
            return new(LeaseOutcome.Undecided);

        if (now + lease.Terms.Duration > lease.Claim.Session.LeaseEnd)
            WakeAt(lease.Claim.Session.LeaseEnd = now + lease.Terms.Duration);

        return new(LeaseOutcome.Held, lease.Claim.Token, lease.Terms.Duration);
    }

    /// <summary>A successor may have granted the lease, so only a check that began after the call proves its absence.</summary>
    private LeaseAnswer NoLease(TimeSpan since)
    {
        if (_checkedAt >= since)
            return new(LeaseOutcome.Absent);

        AskForCheck();
        return new(LeaseOutcome.Undecided);
    }

    private LeaseAnswer EndLease(ShardLease lease, LeaseOutcome outcome, TimeSpan now)
    {
        if (_rules.MayFreeLease(lease.Stage))
        {
            RemoveLease(lease);
            EndClaim(lease.Claim, now);
        }
        else if (lease.Stage != LeaseStage.Ending)
        {
            lease.Stage = LeaseStage.Ending;
            AskForSave();
        }

        return new(outcome);
    }

    private ShardLease AddLease(RecordedLease terms, TimeSpan now)
    {
        var session = new ShardSession(_owner, SessionState.Open) { Label = LeaseLabel, LeaseEnd = now };
        var op = new LockOp { Kind = LockOpKind.Acquire, Claim = ++_leaseClaims, Terms = terms.Terms, OwnerName = terms.Owner };
        _leaseCharacters += LengthOf(terms);
        return _leases[(terms.Terms.Name, terms.Request)] = session.Lease = new(terms, NewClaim(op, session, now));
    }

    private void RemoveLease(ShardLease lease)
    {
        _leases.Remove((lease.Terms.Terms.Name, lease.Terms.Request));
        _leaseCharacters -= LengthOf(lease.Terms);
    }

    private static int LengthOf(RecordedLease lease) => lease.Terms.Name.Length + lease.Request.Length + (lease.Owner?.Length ?? 0);

    private void NotifyLease(ShardLease lease, LockEventKind news)
    {
        if (news != LockEventKind.Queued)
            LeaseChanges++;

        // The lock was broken. The record may still list the lease, but it also lists the break.
        if (news == LockEventKind.Lost)
            RemoveLease(lease);
    }

    /// <summary>The time of a lease's last renewal is unknown, so the lease starts again once no predecessor can renew it.</summary>
    private void RestoreLeases(IEnumerable<RecordedLease> leases, TimeSpan aloneAt, TimeSpan now)
    {
        foreach (var recorded in leases.Where(lease => !WasBroken(lease.Terms.Key, lease.Token)))
        {
            var lease = AddLease(recorded, now);
            lease.Stage = LeaseStage.Held;
            lease.Claim.Queue.Grant(lease.Claim, recorded.Token);
            lease.Claim.Queue.IsSettled |= lease.Claim.Mode == LockMode.Exclusive;
            WakeAt(lease.Claim.Session.LeaseEnd = _times.RestoredLeaseEnd(aloneAt, recorded.Duration));
        }
    }

    private void CompleteLeases(TimeSpan now)
    {
        foreach (var lease in _leases.Values.Where(lease => lease.Stage == lease.SavedStage).ToList())
        {
            if (lease.Stage == LeaseStage.Storing)
            {
                (lease.Stage, lease.Claim.Session.LeaseEnd) = (LeaseStage.Held, now + lease.Terms.Duration);
            }
            else if (lease.Stage == LeaseStage.Ending)
            {
                RemoveLease(lease);
                EndClaim(lease.Claim, now);
            }
        }
    }

    private void TickLeases(TimeSpan now)
    {
        if (_leases.Count == 0)
            return;

        foreach (var lease in _leases.Values.Where(lease => lease.Stage is LeaseStage.Requested or LeaseStage.Held).ToList())
        {
            if (now < lease.Claim.Session.LeaseEnd)
            {
                WakeAt(lease.Claim.Session.LeaseEnd);
                continue;
            }

            _expired += lease.Stage == LeaseStage.Held ? 1 : 0;
            EndLease(lease, LeaseOutcome.Absent, now);
        }
    }
}
