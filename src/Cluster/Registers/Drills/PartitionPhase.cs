namespace Cluster.Registers;

/// <summary>Specifies the phase of a partition drill.</summary>
internal enum PartitionPhase
{
    /// <summary>All silos can reach each other. A drill starts in this phase.</summary>
    Whole,

    /// <summary>The two sides drop each other's register messages.</summary>
    Cut,

    /// <summary>The two sides can reach each other again, and are converging.</summary>
    Healed,

    /// <summary>The drill has ended.</summary>
    Ended,
}
