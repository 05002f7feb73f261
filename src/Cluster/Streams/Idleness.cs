namespace Cluster.Streams;

/// <summary>Says when a silent input stops holding event time back.</summary>
public sealed class Idleness
{
    private Idleness(long ticks) => Ticks = ticks;

    /// <summary>
    /// Only events move time, so no pause of a producer makes an event late. A window stays open until each input has a later event.
    /// </summary>
    public static Idleness Never { get; } = new(long.MaxValue);

    internal long Ticks { get; }

    /// <summary>
    /// An input that is silent for this long holds nothing back. When all inputs are, time follows the clock, so the last windows close.
    /// </summary>
    /// <param name="silence">At least a second. Choose more than the longest pause of a producer.</param>
    public static Idleness After(TimeSpan silence)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(silence, TimeSpan.FromSeconds(1));
        return new(silence.Ticks);
    }
}
