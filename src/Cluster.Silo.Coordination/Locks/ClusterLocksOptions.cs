using System.ComponentModel.DataAnnotations;

namespace Cluster.Silo;

/// <summary>
/// Options for lock leases and lock storage. Bound from the <c>Cluster:Locks</c> section. Use the same values on all silos.
/// </summary>
public sealed class ClusterLocksOptions
{
    /// <summary>The name of the configuration section.</summary>
    public const string SectionName = "Cluster:Locks";

    private const string OutOfRange = SectionName + ":{0} must be between {1} and {2}.";

    /// <summary>
    /// Gets or sets how long a client may be silent before its locks are revoked. This is the longest time that a crashed client's lock
    /// stays held. A client sends three heartbeats per lease, and considers its own locks lost about 2% before the lease expires. 1 s to 1
    /// hour; the default is 10 s.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:01", "01:00:00", ErrorMessage = OutOfRange)]
    public TimeSpan Lease { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Gets or sets how long a lock shard keeps granting and renewing locks after it last confirmed in storage that it has no successor.
    /// The shard checks twice per period. If it cannot read its record for longer than this, it grants nothing and leases expire. 500 ms to
    /// 1 hour; the default is 5 s.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:00.5", "01:00:00", ErrorMessage = OutOfRange)]
    public TimeSpan Authority { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>Gets or sets whether the records of lock shards are stored in registers. The default is true.</summary>
    /// <remarks>
    /// <para>If true, locks need a majority of the silos but no database, and fencing tokens survive the loss of either.</para>
    /// <para>
    /// If false on any silo, the records are kept in grain storage, and locks need the database and one silo. Use false for a cluster of
    /// two silos, or when silos do not keep their names and register folders across restarts.
    /// </para>
    /// <para>
    /// The option has no effect without registers, with fewer than three replicas configured, or on a silo whose name Orleans generated.
    /// </para>
    /// </remarks>
    public bool KeepInRegisters { get; set; } = true;
}
