using Cluster.Transactions.Protocol;

namespace Cluster.Silo.Transactions.Protocol;

/// <remarks>
/// At most one write of the record is in flight. All changes made meanwhile share the next write (group commit). A write with an unknown
/// outcome is retried unchanged. If the first attempt succeeded, the register already holds that write's stamp.
/// </remarks>
internal sealed partial class TransactionParticipant
{
    private List<Action>? _awaitingThis;
    private List<Action>? _awaitingNext;
    private List<CommittedTransaction>? _notifyAfterThisSync;
    private List<CommittedTransaction>? _notifyAfterNextSync;
    private ParticipantRecord _durable;
    private ParticipantRecord? _syncing;
    private TimeSpan _retryAt;
    private TimeSpan? _dueAt;
    private long _attempts;
    private long _firstAttempt;

    /// <summary>Whether all changes are durable, except the cleanup of retained commits.</summary>
    public bool IsSettled => _syncing is null && _dueAt is null;

    /// <summary>Handles the result of a <see cref="SyncEffect"/>.</summary>
    /// <param name="attempt">The effect's number.</param>
    /// <param name="held">The register's current stamp, which may be another activation's, or null if unknown.</param>
    /// <param name="now">The time.</param>
    public void Synced(long attempt, RecordStamp? held, TimeSpan now)
    {
        _now = now;
        if (IsStopped || held is not { } stamp)
            return;
        if (stamp.Epoch > Epoch)
        {
            // The write in flight may have succeeded before the takeover. Only the new activation knows, so send no replies.
            IsStopped = true;
            _effects = null;
            return;
        }

        if (_syncing is null || attempt < _firstAttempt || stamp != _syncing.Stamp)
            return;
        _durable = _syncing;
        _syncing = null;
        _awaitingThis?.ForEach(notify => notify());
        _notifyAfterThisSync?.ForEach(applied =>
        {
            NotifyOtherWriters(applied);
            ForgetIfConfirmed(applied.Session);
        });
        (_awaitingThis, _notifyAfterThisSync) = (null, null);
        StartSyncIfDue();
    }

    /// <summary>
    /// Rewrites a record that has no promises, even if it is unchanged. A stale replica may still hold promises that are already decided.
    /// </summary>
    public void Refresh(TimeSpan now)
    {
        _now = now;
        if (IsStopped || _syncing is not null || !_record.Prepared.IsEmpty)
            return;
        if (ReferenceEquals(_record, _durable))
            _record = _record with { Stamp = _record.Stamp };
        _dueAt = _now;
        StartSyncIfDue();
    }

    /// <summary>Writes which commits are forgotten. The next activation would take them for unacknowledged, and never close.</summary>
    public void SaveCleanup(TimeSpan now)
    {
        if (!ReferenceEquals(_record, _durable))
            Refresh(now);
    }

    /// <summary>
    /// Defers a reply until a sync that starts after this call proves that the state is durable and no other activation has taken over.
    /// </summary>
    private void AfterSync(ParticipantRequest request, Action notify, bool isUrgent = true)
    {
        if (!_rules.WaitsForSync(request))
        {
            notify();
            WriteLazily();
            return;
        }

        (_awaitingNext ??= []).Add(notify);
        if (isUrgent)
            _dueAt = _now;
        else
            WriteWithin(_settings.AwaitedWrite);
    }

    private void WriteLazily() => WriteWithin(_settings.LazyWrite);

    private void WriteWithin(TimeSpan timeout)
    {
        if (_dueAt is not { } due || due > _now + timeout)
            _dueAt = _now + timeout;
    }

    private void TickSync()
    {
        if (_syncing is not null && _now >= _retryAt)
            EmitSync();
        StartSyncIfDue();
    }

    private void StartSyncIfDue()
    {
        var isDue = _dueAt is { } due && due <= _now;
        if (IsStopped || _syncing is not null || !isDue)
            return;
        _dueAt = null;
        if (!ReferenceEquals(_record, _durable))
            _record = _record with { Stamp = _record.Stamp with { Write = _durable.Stamp.Write + 1 } };
        _syncing = _record;
        (_awaitingThis, _awaitingNext) = (_awaitingNext, null);
        (_notifyAfterThisSync, _notifyAfterNextSync) = (_notifyAfterNextSync, null);
        _firstAttempt = _attempts + 1;
        EmitSync();
    }

    private void EmitSync()
    {
        _retryAt = _now + _settings.SyncTimeout;
        Emit(new SyncEffect(++_attempts, _durable.Stamp, _syncing!));
    }
}
