namespace Cluster.Dashboard.Components;

/// <summary>The severity of a state. The style sheet has one color for each.</summary>
public enum Tone
{
    /// <summary>Neither good nor bad.</summary>
    Idle,

    /// <summary>In progress.</summary>
    Busy,

    /// <summary>Healthy or successful.</summary>
    Good,

    /// <summary>Needs attention.</summary>
    Warn,

    /// <summary>Failed.</summary>
    Bad,
}

