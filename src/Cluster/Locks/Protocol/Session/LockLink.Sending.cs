namespace Cluster.Locks.Protocol;

/// <summary>
/// Decides what to send and when. Only one message is in flight until it is answered or times out. Operations queued meanwhile are batched
/// into the next message, so higher load produces larger batches instead of longer waits.
/// </summary>
internal sealed partial class LockLink
{
    private TimeSpan _lastSent = TimeSpan.MinValue;
    private TimeSpan _resendAt;
    private TimeSpan _lastUsed;
    private long _sentThrough;
    private bool _unanswered;
    private bool _urgent;
    private TimeSpan _lazyDue = TimeSpan.MaxValue;
    private TimeSpan _acknowledgeDue = TimeSpan.MaxValue;

    /// <summary>When the next message is due, on the client's clock.</summary>
    public TimeSpan SendDue
    {
        get
        {
            if (State == LinkState.Closed)
                return TimeSpan.MaxValue;
            if (_unanswered)
                return _resendAt;
            if (State == LinkState.Greeting || _urgent)
                return TimeSpan.MinValue;

            var due = Earlier(_lazyDue, _acknowledgeDue);
            if (!_ops.IsEmpty && _sentThrough > 0)
                due = Earlier(due, _lastSent + _settings.RetransmitAfter);
            return Earlier(due, _lastSent + (_lease / 3));
        }
    }

    /// <summary>The number of operations that the shard has yet to acknowledge.</summary>
    public long Unacknowledged => _ops.Last - _ops.First + 1;

    /// <summary>Whether there is non-urgent output that could piggyback on another shard's message.</summary>
    public bool HasDeferredOutput => !_unanswered && Earlier(_lazyDue, _acknowledgeDue) != TimeSpan.MaxValue;

    /// <summary>When <see cref="Tick"/> or <see cref="Take"/> is next due, on the client's clock. Any input can change it.</summary>
    public TimeSpan NextDeadline => Earlier(SendDue, TickDue);

    /// <summary>When <see cref="Tick"/> is next due, on the client's clock. Any input can change it.</summary>
    public TimeSpan TickDue
    {
        get
        {
            var due = _held > 0 ? HeldUntil : TimeSpan.MaxValue;
            return State == LinkState.Open && _claims.Count == 0 ? Earlier(due, _lastUsed + _settings.CloseWhenIdleFor) : due;
        }
    }

    /// <summary>
    /// Returns the message to send now, or null if none is due. With <paramref name="piggyback"/>, also returns non-urgent output, because
    /// a batch is leaving for the same silo anyway.
    /// </summary>
    public LockRequest? Take(TimeSpan now, bool piggyback = false)
    {
        if (now < SendDue && !(piggyback && HasDeferredOutput))
            return null;

        _lastSent = now;
        _resendAt = now + _settings.RetransmitAfter;
        _unanswered = true;
        _urgent = false;
        _lazyDue = TimeSpan.MaxValue;
        _acknowledgeDue = TimeSpan.MaxValue;
        _sentThrough = _ops.Last;
        return State == LinkState.Greeting
            ? new LockRequest { Shard = Shard, Session = Session, Epoch = _epoch, Link = _link, Beat = now, Route = Route, Label = Label }
            : new LockRequest
            {
                Shard = Shard,
                Session = Session,
                Route = Route,
                Epoch = _epoch,
                Link = _link,
                Key = _key,
                Beat = now,
                FirstOp = _ops.First,
                Ops = _ops.ToArray(),
                EventsThrough = _eventsThrough,
            };
    }

    /// <summary>Reports that the last send failed. Retransmits after the given delay instead of the full timeout.</summary>
    public void NotDelivered(TimeSpan after, TimeSpan now)
    {
        if (_unanswered)
            _resendAt = Earlier(_resendAt, now + after);
    }

    private void Enqueue(LockOp op, TimeSpan now, bool urgent)
    {
        _ops.Add(op);
        _lastUsed = now;
        if (urgent)
            _urgent = true;
        else
            _lazyDue = Earlier(_lazyDue, now + _settings.LazyDelay);
    }

    private void RestartSending()
    {
        _unanswered = false;
        _urgent = false;
        _lazyDue = TimeSpan.MaxValue;
        _acknowledgeDue = TimeSpan.MaxValue;
        _sentThrough = 0;
    }

    private static TimeSpan Earlier(TimeSpan a, TimeSpan b) => a < b ? a : b;
}
