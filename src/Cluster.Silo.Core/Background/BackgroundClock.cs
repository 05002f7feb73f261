namespace Cluster.Silo;

/// <summary>
/// Times a silo's periodic work. Work that is due together shares one timer, because waking a thread costs more than most of the work.
/// A silo that has seen no change or failure for a while is quiet, and polls less often. Thread-safe.
/// </summary>
internal sealed class BackgroundClock(TimeProvider time)
{
    /// <summary>Longer than the 10 s in which Orleans rereads membership, so that all silos know of a change before one is quiet.</summary>
    public static readonly TimeSpan QuietAfter = TimeSpan.FromSeconds(15);

    private readonly Lock _gate = new();
    private readonly SortedList<long, Task> _ticks = [];
    private readonly long _began = time.GetTimestamp();
    private long _alertedAt = time.GetTimestamp();

    /// <summary>Raised when the silo stops being quiet. Handlers must not block.</summary>
    public event Action? Alerted;

    /// <summary>How many silos are active or joining.</summary>
    public int Silos { get; set; } = 1;

    public bool IsQuiet => time.GetElapsedTime(Volatile.Read(ref _alertedAt)) >= QuietAfter;

    /// <summary>Reports a change or a failure. Call it again for as long as the failure lasts.</summary>
    public void Alert()
    {
        if (time.GetElapsedTime(Interlocked.Exchange(ref _alertedAt, time.GetTimestamp())) >= QuietAfter)
            Alerted?.Invoke();
    }

    public TimeSpan IntervalOf(Schedule work) =>
        IsQuiet ? TimeSpan.FromSeconds(work.QuietSeconds * (work.IsPerSilo ? Silos : 1)) : work.Interval;

    /// <summary>Whether work that last ran at a timestamp should run on this tick, which may come a little early.</summary>
    public bool IsDue(Schedule work, long ranAt) => time.GetElapsedTime(ranAt) >= IntervalOf(work) * 0.95;

    /// <summary>Completes at the next multiple of the interval that is at least half an interval away.</summary>
    public Task NextTick(TimeSpan interval)
    {
        lock (_gate)
        {
            var now = time.GetElapsedTime(_began).Ticks;
            while (_ticks.Count > 0 && _ticks.GetKeyAtIndex(0) <= now)
                _ticks.RemoveAt(0);

            var due = (now + (interval.Ticks * 3 / 2)) / interval.Ticks * interval.Ticks;
            return _ticks.TryGetValue(due, out var tick) ? tick : _ticks[due] = Task.Delay(TimeSpan.FromTicks(due - now), time);
        }
    }

    public Task WaitAsync(Schedule work, CancellationToken stopping) => NextTick(IntervalOf(work)).WaitAsync(stopping);
}
