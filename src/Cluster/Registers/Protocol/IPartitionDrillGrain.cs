namespace Cluster.Registers.Protocol;

/// <summary>Runs partition drills, one at a time, and remembers the last one. Its key is 0.</summary>
[Alias("Cluster.Registers.IPartitionDrillGrain")]
internal interface IPartitionDrillGrain : IGrainWithIntegerKey
{
    /// <summary>Starts a drill. Returns null on success, or else the reason for the refusal.</summary>
    [Alias("Start"), ResponseTimeout("00:00:10")]
    Task<string?> StartAsync(string[] cutOff, TimeSpan cutFor);

    /// <summary>Returns the last drill with its samples from an index on, or null if this activation has run none.</summary>
    [Alias("Describe"), Idempotent, ResponseTimeout("00:00:10")]
    Task<PartitionDrill?> DescribeAsync(int samplesFrom);

    /// <summary>Whether the silo that hosts the grain allows drills.</summary>
    [Alias("IsAllowed"), Idempotent, ResponseTimeout("00:00:10")]
    Task<bool> IsAllowedAsync();
}
