using System.ComponentModel.DataAnnotations;
using Microsoft.Extensions.Configuration;

namespace Cluster;

/// <summary>Options for a client's timeouts, retries and links. Bound from the <c>Cluster:Client</c> section.</summary>
public sealed class ClusterClientOptions
{
    /// <summary>The name of the configuration section.</summary>
    public const string SectionName = "Cluster:Client";

    private const string OutOfRange = SectionName + ":{0} must be between {1} and {2}.";

    /// <summary>
    /// Gets or sets the timeout for a Cluster call, including retries, unless the method specifies its own. 100 ms to 1 hour; the default
    /// is 10 s.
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
    /// Gets or sets how long the client waits for an attempt of an idempotent call before it starts another attempt in parallel. 50 ms to 1
    /// minute; the default is 1 s.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:00.05", "00:01:00", ErrorMessage = OutOfRange)]
    public TimeSpan AttemptTimeout { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Gets or sets how long host startup waits for the first silo, since the cluster may be starting too. 1 s to 1 hour; the default is 1
    /// minute.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:01", "01:00:00", ErrorMessage = OutOfRange)]
    public TimeSpan ConnectTimeout { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>Whether the client ignores <see cref="ConnectTimeout"/>. The dashboard has pages to serve meanwhile.</summary>
    internal bool WaitsWithoutLimit { get; set; }

    /// <summary>
    /// Gets or sets how often the client refreshes its list of gateways. This limits how long the client may keep sending to a silo that
    /// has been declared dead. It is also how often the client fetches the grain types from a gateway, and how soon it tries another
    /// gateway if that one dies during client startup. 100 ms to 1 minute; the default is 1 s.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:00.1", "00:01:00", ErrorMessage = OutOfRange)]
    public TimeSpan GatewayRefreshPeriod { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Gets or sets whether lock, register and transaction messages use links to the silos that offer them. Links are dedicated connections
    /// that cost less than grain calls. The default is true.
    /// </summary>
    /// <remarks>
    /// The guarantees are the same with and without links. Grain call filters do not see messages sent over links. A client that cannot
    /// open a link falls back to grain calls.
    /// </remarks>
    public bool Links { get; set; } = true;

    internal void Read(IConfiguration configuration)
    {
        // The binder calls every setter, also for keys that are absent.
        var section = configuration.GetSection(SectionName);
        var has = HasCallTimeout || !string.IsNullOrEmpty(section[nameof(CallTimeout)]);
        section.Bind(this);
        HasCallTimeout = has;
    }
}
