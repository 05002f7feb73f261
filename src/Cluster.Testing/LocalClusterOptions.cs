namespace Cluster.Testing;

/// <summary>Options for a <see cref="LocalCluster"/>.</summary>
public sealed class LocalClusterOptions
{
    /// <summary>
    /// Gets or sets the number of silos to start. They are named <c>silo-1</c>, <c>silo-2</c> and so on. The default is 1; a cluster needs
    /// 3 to survive a killed silo.
    /// </summary>
    public int Silos { get; set; } = 1;

    /// <summary>
    /// Gets or sets a callback that configures each silo after <c>AddCluster()</c>. Use it to add sagas, your grains' services, options and
    /// logging.
    /// </summary>
    public Action<ISiloBuilder>? ConfigureSilo { get; set; }

    /// <summary>Gets or sets a callback that configures each client after <c>AddCluster()</c>.</summary>
    public Action<IClientBuilder>? ConfigureClient { get; set; }
}
