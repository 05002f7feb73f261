namespace Cluster.Silo.Registers.Convergent;

/// <summary>
/// Issues increasing timestamps that exceed every observed one, even if the physical clock lags or jumps back. Thread-safe.
/// </summary>
/// <param name="time">The physical clock.</param>
/// <param name="actor">An ID unique to this clock.</param>
/// <param name="maxAhead">
/// How far a remote timestamp may be ahead of the physical clock. A later one comes from a faulty clock, and adopting it would spread the
/// error to every later write in the cluster.
/// </param>
internal sealed class HybridClock(TimeProvider time, long actor, TimeSpan maxAhead)
{
    private readonly Lock _gate = new();
    private HybridTime _last;

    /// <summary>A time greater than all before it and all that were witnessed.</summary>
    public HybridTime Next()
    {
        var physical = time.GetUtcNow().UtcTicks;
        lock (_gate)
        {
            return _last = physical > _last.Physical
                ? new HybridTime(physical, 0, actor)
                : new HybridTime(_last.Physical, checked(_last.Logical + 1), actor);
        }
    }

    /// <summary>Advances the clock to at least <paramref name="seen"/>. Returns false, with no effect, if it is too far ahead.</summary>
    public bool TryWitness(HybridTime seen)
    {
        if (seen.Physical - time.GetUtcNow().UtcTicks > maxAhead.Ticks)
            return false;
        lock (_gate)
        {
            if (seen > _last)
                _last = seen;
        }

        return true;
    }
}
