namespace Cluster.Load;

/// <summary>Selects and configures the lock provider.</summary>
internal sealed class LockProviderOptions
{
    /// <summary>cluster, shared-memory, file-system or rabbitmq.</summary>
    public string Provider { get; set; } = "cluster";

    /// <summary>The folder or the broker's address. The cluster provider is configured by the environment instead.</summary>
    public string At { get; set; } = "";

    /// <summary>The lease to request, if the provider supports that.</summary>
    public TimeSpan Lease { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>Forces quorum queues for new RabbitMQ locks, regardless of the broker's setup.</summary>
    public bool Replicated { get; set; }
}
