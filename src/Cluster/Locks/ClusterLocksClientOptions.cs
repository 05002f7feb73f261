using System.ComponentModel.DataAnnotations;

namespace Cluster.Locks;

/// <summary>Options for acquiring locks in a client process. Bound from the configuration section <c>Cluster:Locks</c>.</summary>
public sealed class ClusterLocksClientOptions
{
    /// <summary>The name of the configuration section.</summary>
    public const string SectionName = "Cluster:Locks";

    private const string OutOfRange = SectionName + ":{0} must be between {1} and {2}.";

    /// <summary>
    /// Gets or sets how many times a process may pass a lock among its own callers while another process waits. With 0, all callers of all
    /// processes are served in arrival order, at the cost of one message each. The range is 0 to 1,000; the default is 16.
    /// </summary>
    [Range(0, 1000, ErrorMessage = OutOfRange)]
    public int PassedOnLocally { get; set; } = 16;

    /// <summary>
    /// Gets or sets how long an attempt with a zero timeout waits for the cluster's reply. Other attempts wait for their own timeout, even
    /// while the cluster is unreachable. The range is 100 ms to 1 hour; the default is 10 s.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:00.1", "01:00:00", ErrorMessage = OutOfRange)]
    public TimeSpan AnswerTimeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Gets or sets how long this process keeps an unused sticky lock. The range is 1 s to 1 day; the default is 1 minute.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:01", "1.00:00:00", ErrorMessage = OutOfRange)]
    public TimeSpan StickyFor { get; set; } = TimeSpan.FromMinutes(1);
}
