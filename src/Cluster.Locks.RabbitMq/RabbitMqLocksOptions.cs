using System.ComponentModel.DataAnnotations;

namespace Cluster.Locks.RabbitMq;

/// <summary>Options for <see cref="RabbitMqLocks"/>.</summary>
public sealed class RabbitMqLocksOptions
{
    private const string OutOfRange = nameof(RabbitMqLocks) + ": {0} must be between {1} and {2}.";

    /// <summary>
    /// Gets or sets how long a lock stays held without a response from the broker. This is also the connections' heartbeat interval: the
    /// broker grants a silent client's locks to others after two to three intervals. Whole seconds from 1 s to 10 minutes; the default is
    /// 10 s. The broker may require a shorter interval.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:01", "00:10:00", ErrorMessage = OutOfRange)]
    public TimeSpan Lease { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Gets or sets whether new locks use quorum queues, which are stored on a majority of the broker's nodes, instead of classic queues,
    /// which are stored on one node. If not set, new locks use quorum queues on RabbitMQ 4 and classic queues on RabbitMQ 3. An existing
    /// lock keeps its queue.
    /// </summary>
    /// <remarks>RabbitMQ 4 confirms messages in classic queues before they reach the disk, so a power loss can repeat tokens.</remarks>
    public bool Replicated
    {
        get => WantsQuorumQueues ?? false;
        set => WantsQuorumQueues = value;
    }

    /// <summary>What <see cref="Replicated"/> was set to; null when it was not set.</summary>
    internal bool? WantsQuorumQueues { get; private set; }

    /// <summary>
    /// Gets or sets how long an acquisition with a zero timeout waits for the broker to respond. If an acquisition with a longer timeout
    /// expires after no response for this long, it throws <see cref="ClusterUnreachableException"/> instead of reporting that another
    /// client holds the lock. 100 ms to 1 hour; the default is 10 s.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:00.1", "01:00:00", ErrorMessage = OutOfRange)]
    public TimeSpan AnswerTimeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Gets or sets the prefix of the queue names. Programs share locks only if they use the same prefix. The default is
    /// <c>cluster.locks.</c>.
    /// </summary>
    [Required, StringLength(100, MinimumLength = 1)]
    public string QueuePrefix { get; set; } = "cluster.locks.";
}
