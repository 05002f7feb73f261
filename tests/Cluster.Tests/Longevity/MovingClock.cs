namespace Cluster.Tests.Longevity;

/// <summary>A wall clock that tests move forward. Timers and timeouts keep running in real time.</summary>
internal sealed class MovingClock : TimeProvider
{
    private long _offset;

    public void Advance(TimeSpan time) => Interlocked.Add(ref _offset, time.Ticks);

    public override DateTimeOffset GetUtcNow() => System.GetUtcNow().AddTicks(Interlocked.Read(ref _offset));
}
