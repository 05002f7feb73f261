namespace Cluster.Silo.Data.Planning;

/// <summary>
/// The status that a new driver cannot recover from the silos: attempt counts and stage start times. Used only for display.
/// </summary>
internal sealed record JobProgress
{
    /// <summary>The epoch of the driver that wrote it.</summary>
    public required long Epoch { get; init; }

    /// <summary>The highest attempt number that the counts include.</summary>
    public required long LastAttempt { get; init; }

    /// <summary>How often each map split was started.</summary>
    public required IReadOnlyList<int> Maps { get; init; }

    /// <summary>How often each reduce partition was started.</summary>
    public required IReadOnlyList<int> Reduces { get; init; }

    /// <summary>When map, shuffle, reduce and write started (UTC), null for those that have not.</summary>
    public required IReadOnlyList<DateTimeOffset?> StartedAt { get; init; }
}
