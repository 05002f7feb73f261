namespace Cluster.Registers.Calling;

/// <summary>
/// How long an answer of one silo is waited for before others are asked. It grows while none comes, so that a silo that merely lacks
/// processor time is heard in the end, and is short again after the next answer. Safe for use by many threads at once.
/// </summary>
/// <param name="first">How long at first: several times what an answer takes.</param>
internal sealed class AdaptiveTimeout(TimeSpan first)
{
    private const int AtMost = 8;

    private volatile int _times = 1;

    /// <summary>How long to wait now.</summary>
    /// <param name="left">
    /// What is left of the time of whoever waits. There is always time for another question before that is over: who is told too late that
    /// a silo is silent takes the operation's fate for unknown, and not the cluster for unreachable.
    /// </param>
    public TimeSpan Within(TimeSpan left)
    {
        var (grown, most) = (first * _times, left - first);
        return most < first ? first : grown < most ? grown : most;
    }

    public void Heard() => _times = 1;

    public void NotHeard() => _times = Math.Min(_times * 2, AtMost);
}
