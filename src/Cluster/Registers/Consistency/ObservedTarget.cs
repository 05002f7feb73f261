namespace Cluster.Registers;

/// <summary>The acceptable staleness and latency of register operations. The input of <see cref="ClusterRegisters.AdviseAsync"/>.</summary>
public sealed record ObservedTarget
{
    /// <summary>
    /// Gets how long after its acknowledgment a write may still be missed by a read. Zero requires reads that miss nothing.
    /// </summary>
    public required TimeSpan MaxStaleness { get; init; }

    /// <summary>
    /// Gets the fraction of reads that must meet the staleness target: greater than 0 and at most 1. A value of 1 requires a guarantee
    /// instead of a measurement. The default is 0.999.
    /// </summary>
    public double Confidence { get; init; } = 0.999;

    /// <summary>Gets the maximum read latency, measured on the silo that the client is connected to, or null for no limit.</summary>
    public TimeSpan? ReadLatency { get; init; }

    /// <summary>Gets the maximum write latency, measured on the silo that the client is connected to, or null for no limit.</summary>
    public TimeSpan? WriteLatency { get; init; }

    /// <summary>
    /// Gets the fraction of operations that must meet the latency targets: greater than 0 and at most 1. The default is 0.99.
    /// </summary>
    public double LatencyConfidence { get; init; } = 0.99;

    /// <summary>Gets whether an acknowledged write must survive a crash of the silo that accepted it. The default is true.</summary>
    public bool MustNotLoseWrites { get; init; } = true;

    internal void Validate()
    {
        if (MaxStaleness < TimeSpan.Zero)
            throw new ArgumentException($"A staleness must be zero or more; this one is {MaxStaleness}.");
        if (Confidence is not (> 0 and <= 1) || LatencyConfidence is not (> 0 and <= 1))
            throw new ArgumentException($"A confidence must be above 0 and at most 1; these are {Confidence} and {LatencyConfidence}.");
        if (ReadLatency <= TimeSpan.Zero || WriteLatency <= TimeSpan.Zero)
            throw new ArgumentException("A latency must be longer than zero, or null where it does not matter.");
    }
}
