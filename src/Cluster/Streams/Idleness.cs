namespace Cluster.Streams;

/// <summary>Specifies when a silent input stops holding back the watermark.</summary>
public sealed class Idleness
{
    private Idleness(long ticks) => Ticks = ticks;

    /// <summary>
    /// Gets the policy under which only events advance event time, so a producer's pause never makes an event late. A window stays open
    /// until every input has a later event.
    /// </summary>
    public static Idleness Never { get; } = new(long.MaxValue);

    internal long Ticks { get; }

    /// <summary>
    /// Creates a policy under which an input stops holding back the watermark after it is silent for the given time. When all inputs are
    /// idle, event time follows the clock, so the last windows close.
    /// </summary>
    /// <param name="silence">At least one second. Choose a value longer than a producer's longest pause.</param>
    public static Idleness After(TimeSpan silence)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(silence, TimeSpan.FromSeconds(1));
        return new(silence.Ticks);
    }
}
