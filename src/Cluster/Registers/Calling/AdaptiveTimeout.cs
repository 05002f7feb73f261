namespace Cluster.Registers.Calling;

/// <summary>
/// How long to wait for one silo's response before trying other silos. It grows with each timeout, so that a silo that is merely short of
/// CPU eventually succeeds, and resets on the next response. Thread-safe.
/// </summary>
/// <param name="first">The initial timeout: several times the normal response time.</param>
internal sealed class AdaptiveTimeout(TimeSpan first)
{
    private const int AtMost = 8;

    private volatile int _times = 1;

    /// <summary>Returns the current timeout.</summary>
    /// <param name="left">
    /// The caller's remaining time. A grown timeout leaves room for one more request. A caller that detects an unresponsive silo too late
    /// would report an unknown outcome instead of an unreachable cluster.
    /// </param>
    public TimeSpan Within(TimeSpan left)
    {
        var (grown, most) = (first * _times, left - first);
        return most < first ? first : grown < most ? grown : most;
    }

    public void Heard() => _times = 1;

    public void NotHeard() => _times = Math.Min(_times * 2, AtMost);
}
