using System.ComponentModel.DataAnnotations;

namespace Cluster.Silo;

/// <summary>Options for sagas on a silo. Bound from the <c>Cluster:Sagas</c> section.</summary>
public sealed class ClusterSagasOptions
{
    /// <summary>The name of the configuration section.</summary>
    public const string SectionName = "Cluster:Sagas";

    private const string OutOfRange = SectionName + ":{0} must be between {1} and {2}.";

    /// <summary>
    /// Gets or sets how long a finished saga is retained. After that, its ID can be reused. 1 minute to 10 years; the default is 30 days.
    /// </summary>
    [Range(typeof(TimeSpan), "00:01:00", "3650.00:00:00", ErrorMessage = OutOfRange)]
    public TimeSpan KeepFor { get; set; } = TimeSpan.FromDays(30);

    /// <summary>
    /// Gets or sets how long one call of an outbox handler may take. After that, its token is canceled and the message is delivered again.
    /// 10 ms to 1 day; the default is 15 minutes.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:00.010", "1.00:00:00", ErrorMessage = OutOfRange)]
    public TimeSpan HandlerTimeout { get; set; } = TimeSpan.FromMinutes(15);

    /// <summary>
    /// Gets the paths of assemblies whose public sagas and outbox handlers the silo loads on startup. Empty by default. Their code runs
    /// with the silo's privileges. Use this for silos that you do not build yourself; in your own silo, call <c>AddSaga</c>.
    /// </summary>
    public IList<string> Assemblies { get; } = [];
}
