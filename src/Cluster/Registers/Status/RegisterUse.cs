namespace Cluster.Registers;

/// <summary>Measurements of the reads or the writes at one consistency level, taken since the silos started.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Registers.RegisterUse")]
public sealed record RegisterUse
{
    /// <summary>Gets the consistency level of the operations.</summary>
    [Id(0)]
    public required ConsistencyKind Level { get; init; }

    /// <summary>
    /// Gets whether the operations are reads. If false, they are writes, deletions and compare-and-sets. Watches and the operations of
    /// transactions are not counted.
    /// </summary>
    [Id(1)]
    public required bool IsRead { get; init; }

    /// <summary>Gets the number of operations that were refused or whose outcome is unknown.</summary>
    [Id(2)]
    public long Failed { get; init; }

    /// <summary>
    /// Gets the latency of the operations that did not fail, measured from request to reply on the silo that the client is connected to.
    /// </summary>
    [Id(3)]
    public DurationHistogram Latency { get; init; } = DurationHistogram.Empty;

    /// <summary>Gets how old the values read may have been, for the reads that reported a staleness.</summary>
    [Id(4)]
    public DurationHistogram Staleness { get; init; } = DurationHistogram.Empty;

    /// <summary>Returns the measurements taken since an earlier reading.</summary>
    public RegisterUse Since(RegisterUse earlier)
    {
        ArgumentNullException.ThrowIfNull(earlier);
        return this with
        {
            Failed = Failed < earlier.Failed ? Failed : Failed - earlier.Failed,
            Latency = Latency.Since(earlier.Latency),
            Staleness = Staleness.Since(earlier.Staleness),
        };
    }
}
