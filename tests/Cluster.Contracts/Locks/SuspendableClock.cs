namespace Cluster.Contracts.Locks;

/// <summary>Simulates a suspended machine: the timestamp jumps ahead, but timers do not advance.</summary>
internal sealed class SuspendableClock : TimeProvider
{
    private long _suspended;

    public void Suspend(TimeSpan duration) => Interlocked.Add(ref _suspended, (long)(duration.TotalSeconds * TimestampFrequency));

    public override long GetTimestamp() => base.GetTimestamp() + Interlocked.Read(ref _suspended);
}
