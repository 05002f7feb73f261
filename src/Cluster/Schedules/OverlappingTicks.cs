namespace Cluster.Schedules;

/// <summary>Specifies what happens to a tick while an earlier run of its schedule has not ended.</summary>
public enum OverlappingTicks
{
    /// <summary>The tick does not run.</summary>
    Skip,

    /// <summary>The tick runs when the earlier ones have ended.</summary>
    Wait,

    /// <summary>The tick runs beside the earlier ones. Beyond ten runs at a time, it waits.</summary>
    Allow,
}
