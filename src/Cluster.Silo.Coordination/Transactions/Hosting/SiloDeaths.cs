using Cluster.Silo.Membership;

namespace Cluster.Silo.Transactions.Hosting;

/// <summary>
/// Records when this silo last learned of a silo's death. Clients query it, because they cannot observe deaths themselves. Thread-safe.
/// </summary>
internal sealed class SiloDeaths(SiloWatch silos, TimeProvider time) : ILifecycleParticipant<ISiloLifecycle>
{
    private static readonly TimeSpan Remembered = TimeSpan.FromMinutes(1);

    private long _last;

    /// <summary>The time since the last death, or null if no silo died in the last minute.</summary>
    public TimeSpan? SinceLast
    {
        get
        {
            var last = Interlocked.Read(ref _last);
            if (last == 0)
                return null;
            var since = time.GetElapsedTime(last);
            return since < Remembered ? since : null;
        }
    }

    public void Participate(ISiloLifecycle lifecycle) => silos.Changed += change =>
    {
        if (change.IsDeath)
            Interlocked.Exchange(ref _last, time.GetTimestamp());
    };
}
