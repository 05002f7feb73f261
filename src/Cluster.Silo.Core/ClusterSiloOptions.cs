using System.ComponentModel.DataAnnotations;
using Microsoft.Extensions.Configuration;

namespace Cluster.Silo;

/// <summary>
/// Options for a silo's failure detection, call timeouts and links. Bound from the <c>Cluster:Silo</c> section. With the defaults, a killed
/// silo is detected in about 1.5 s. See docs/decisions/0002-membership-settings.md for the reasoning.
/// </summary>
public sealed class ClusterSiloOptions
{
    /// <summary>The name of the configuration section.</summary>
    public const string SectionName = "Cluster:Silo";

    private const string OutOfRange = SectionName + ":{0} must be between {1} and {2}.";

    /// <summary>
    /// Gets or sets the initial probe timeout and probe interval. Once the silo has measured how fast its peers respond, it adapts the
    /// value to between two thirds of this and twice this. 200 ms to 1 minute; the default is 750 ms.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:00.2", "00:01:00", ErrorMessage = OutOfRange)]
    public TimeSpan ProbeTimeout { get; set; } = TimeSpan.FromMilliseconds(750);

    /// <summary>
    /// Gets or sets how many consecutive probes a peer may miss before this silo votes it dead. 1 to 10; the default is 3.
    /// </summary>
    [Range(1, 10, ErrorMessage = OutOfRange)]
    public int MissedProbes { get; set; } = 3;

    /// <summary>
    /// Gets or sets the number of votes needed to declare a silo dead. If half of the live silos is a smaller number, that is enough. 1 to
    /// 10; the default is 2.
    /// </summary>
    [Range(1, 10, ErrorMessage = OutOfRange)]
    public int Votes { get; set; } = 2;

    /// <summary>
    /// Gets or sets how long a silo may be silent while its port accepts connections, before it gets votes. Such a silo is overloaded or
    /// paused, and has not crashed. If the registers' quorum depends on it, it has 20 times as long. 0 to 1 hour; the default is 15 s.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:00", "01:00:00", ErrorMessage = OutOfRange)]
    public TimeSpan SilenceTimeout { get; set; } = TimeSpan.FromSeconds(15);

    /// <summary>
    /// Gets or sets the timeout for calls to Cluster's grains, unless the method specifies its own. 100 ms to 1 hour; the default is 10 s.
    /// </summary>
    /// <remarks>
    /// Calls to your own grains use Orleans' <c>ResponseTimeout</c> (30 s). If you set this option, it also becomes the default for
    /// <c>ResponseTimeout</c>.
    /// </remarks>
    [Range(typeof(TimeSpan), "00:00:00.1", "01:00:00", ErrorMessage = OutOfRange)]
    public TimeSpan CallTimeout
    {
        get;
        set => (field, HasCallTimeout) = (value, true);
    } = TimeSpan.FromSeconds(10);

    /// <summary>Whether the program or its configuration has set <see cref="CallTimeout"/>.</summary>
    internal bool HasCallTimeout { get; private set; }

    /// <summary>
    /// Gets or sets how often the silo checks that the membership store responds. 500 ms to 1 minute; the default is 2 s.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:00.5", "00:01:00", ErrorMessage = OutOfRange)]
    public TimeSpan MembershipStoreCheckPeriod { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Gets or sets whether lock, register and transaction messages use links: dedicated connections that cost less than grain calls. Has
    /// no effect if Orleans' connections use middleware other than <c>Cluster:Tls</c>. The default is true.
    /// </summary>
    /// <remarks>
    /// The guarantees are the same with and without links. Grain call filters do not see messages sent over links. The silo listens for
    /// links on <see cref="LinkPort"/>.
    /// </remarks>
    public bool Links { get; set; } = true;

    /// <summary>
    /// Gets or sets the port on which the silo accepts <see cref="Links"/>. The default, 0, selects any free port. Peers and clients that
    /// cannot reach the port fall back to grain calls.
    /// </summary>
    [Range(0, 65535, ErrorMessage = OutOfRange)]
    public int LinkPort { get; set; }

    internal void Read(IConfiguration configuration)
    {
        // The binder calls every setter, also for keys that are absent.
        var section = configuration.GetSection(SectionName);
        var has = HasCallTimeout || !string.IsNullOrEmpty(section[nameof(CallTimeout)]);
        section.Bind(this);
        HasCallTimeout = has;
    }
}
