namespace Cluster.Locks.Local;

/// <summary>A caller's timeout, measured from construction on the process's monotonic clock.</summary>
internal readonly struct Deadline
{
    private readonly TimeProvider _time;
    private readonly long _began;
    private readonly TimeSpan _timeout;

    /// <exception cref="ArgumentOutOfRangeException">
    /// The timeout is negative and not <see cref="Timeout.InfiniteTimeSpan"/>, or longer than a timer can be (24 days).
    /// </exception>
    public Deadline(TimeSpan timeout, TimeProvider time)
    {
        if (timeout != Timeout.InfiniteTimeSpan && (timeout < TimeSpan.Zero || timeout.TotalMilliseconds > int.MaxValue))
        {
            throw new ArgumentOutOfRangeException(
                nameof(timeout), timeout, "A timeout must be zero, positive up to 24 days, or Timeout.InfiniteTimeSpan.");
        }
        _time = time;
        _began = time.GetTimestamp();
        _timeout = timeout;
    }

    /// <summary>Whether the timeout is zero, which means a single attempt.</summary>
    public bool IsNow => _timeout == TimeSpan.Zero;

    /// <summary>The remaining time: zero after the deadline, <see cref="Timeout.InfiniteTimeSpan"/> if there is none.</summary>
    public TimeSpan Left
    {
        get
        {
            if (_timeout == Timeout.InfiniteTimeSpan)
                return _timeout;
            var left = _timeout - _time.GetElapsedTime(_began);
            return left > TimeSpan.Zero ? left : TimeSpan.Zero;
        }
    }

    public bool HasPassed => Left == TimeSpan.Zero;

    /// <summary>The remaining time, capped at <paramref name="max"/>.</summary>
    public TimeSpan AtMost(TimeSpan max)
    {
        var left = Left;
        return left == Timeout.InfiniteTimeSpan || left > max ? max : left;
    }
}
