using System.ComponentModel.DataAnnotations;
using Microsoft.Extensions.Configuration;

namespace Cluster.Silo;

/// <summary>
/// How a silo watches its peers and how long its own calls may take. Bound from the section <c>Cluster:Silo</c>.
/// The defaults notice a killed silo in about 1.5 s; docs/decisions/0002-membership-settings.md says why they are what they are.
/// </summary>
public sealed class ClusterSiloOptions
{
    /// <summary>The configuration section of these options.</summary>
    public const string SectionName = "Cluster:Silo";

    private const string OutOfRange = SectionName + ":{0} must be between {1} and {2}.";

    /// <summary>
    /// How long a silo waits for the answer to a probe, and how often it probes, before it knows how fast its peers answer: once it does,
    /// between two thirds of this and twice this. 200 ms to 1 minute; 750 ms by default.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:00.2", "00:01:00", ErrorMessage = OutOfRange)]
    public TimeSpan ProbeTimeout { get; set; } = TimeSpan.FromMilliseconds(750);

    /// <summary>How many probes in a row a peer may miss before a silo votes it dead. 1 to 10; 3 by default.</summary>
    [Range(1, 10, ErrorMessage = OutOfRange)]
    public int MissedProbes { get; set; } = 3;

    /// <summary>
    /// How many silos must vote before a peer is declared dead; half of the living silos suffice when there are fewer. 1 to 10; 2 by default.
    /// </summary>
    [Range(1, 10, ErrorMessage = OutOfRange)]
    public int Votes { get; set; } = 2;

    /// <summary>
    /// How long a call to a grain of Cluster may take unless its method says otherwise. 100 ms to 1 hour; 10 s by default.
    /// </summary>
    /// <remarks>
    /// Calls to your own grains keep Orleans' <c>ResponseTimeout</c> (30 s). Setting this option makes it the default of that one too.
    /// </remarks>
    [Range(typeof(TimeSpan), "00:00:00.1", "01:00:00", ErrorMessage = OutOfRange)]
    public TimeSpan CallTimeout
    {
        get;
        set => (field, HasCallTimeout) = (value, true);
    } = TimeSpan.FromSeconds(10);

    /// <summary>Whether the program or its configuration has set <see cref="CallTimeout"/>.</summary>
    internal bool HasCallTimeout { get; private set; }

    /// <summary>How often the silo checks that the membership store answers. 500 ms to 1 minute; 2 s by default.</summary>
    [Range(typeof(TimeSpan), "00:00:00.5", "00:01:00", ErrorMessage = OutOfRange)]
    public TimeSpan MembershipStoreCheckPeriod { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Whether the messages of locks, registers and transactions go over connections of their own, which cost less than grain calls. Without effect where Orleans' connections have middleware other than <c>Cluster:Tls</c>. True by default.
    /// </summary>
    /// <remarks>Guarantees are the same with and without links. Grain call filters do not see messages on links. The silo listens for them on <see cref="LinkPort"/>.</remarks>
    public bool Links { get; set; } = true;

    /// <summary>The port on which the silo takes <see cref="Links"/>. 0, the default, takes any free one; where others cannot reach it they use grain calls.</summary>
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
