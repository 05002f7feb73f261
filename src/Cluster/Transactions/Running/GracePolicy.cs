namespace Cluster.Transactions.Running;

/// <summary>
/// Decides whether a process's attempts ask older transactions to wait a moment before wounding them. Code that locks in order is then
/// never retried. In a deadlock, the moment is lost time, so the process stops asking for a while after each wound. Thread-safe.
/// </summary>
internal sealed class GracePolicy(TimeProvider time)
{
    private static readonly TimeSpan PauseAfterWound = TimeSpan.FromSeconds(2);

    private long _woundedAt;

    public bool AsksForGrace => Volatile.Read(ref _woundedAt) is var at && (at == 0 || time.GetElapsedTime(at) > PauseAfterWound);

    public void OnWoundedDespiteGrace() => Volatile.Write(ref _woundedAt, time.GetTimestamp());
}
