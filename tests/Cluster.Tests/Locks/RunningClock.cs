namespace Cluster.Tests.Locks;

/// <summary>
/// A clock that leaves out the time in which the thread pool does not run. Other tests can stall this process for longer than a short
/// lease, and then all its clients would lose their locks at once.
/// </summary>
internal sealed class RunningClock : TimeProvider, IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(25);
    private static readonly long LongestStep = System.TimestampFrequency / 10;

    private readonly Lock _gate = new();
    private readonly ITimer _timer;
    private long _steppedAt = System.GetTimestamp();
    private long _counted;

    public RunningClock() => _timer = System.CreateTimer(_ => Step(), null, Interval, Interval);

    public override long GetTimestamp()
    {
        lock (_gate)
            return _counted + Math.Min(System.GetTimestamp() - _steppedAt, LongestStep);
    }

    public void Dispose() => _timer.Dispose();

    private void Step()
    {
        lock (_gate)
            (_counted, _steppedAt) = (GetTimestamp(), System.GetTimestamp());
    }
}
