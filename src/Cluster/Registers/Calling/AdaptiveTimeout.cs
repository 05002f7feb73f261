namespace Cluster.Registers.Calling;

/// <summary>
/// How long to wait for one silo's response before trying other silos. It grows with each timeout, so that a silo that is merely short of
/// CPU eventually succeeds, and resets on the next response. Thread-safe.
/// </summary>
/// <param name="first">The initial timeout: several times the normal response time.</param>
internal sealed class AdaptiveTimeout(TimeSpan first)
{
    private const int MaxMultiplier = 8;

    private volatile int _multiplier = 1;

    /// <summary>Returns the current timeout.</summary>
    /// <param name="left">
    /// The caller's remaining time. A grown timeout leaves room for one more request. A caller that detects an unresponsive silo too late
    /// would report an unknown outcome instead of an unreachable cluster.
    /// </param>
    public TimeSpan Within(TimeSpan left)
    {
        var (grown, max) = (first * _multiplier, left - first);
        return max < first ? first : grown < max ? grown : max;
    }

    public void RecordResponse() => _multiplier = 1;

    public void RecordTimeout() => _multiplier = Math.Min(_multiplier * 2, MaxMultiplier);
}
