namespace Cluster.Testing;

/// <summary>What a <see cref="LocalCluster"/> is made of.</summary>
public sealed class LocalClusterOptions
{
    /// <summary>
    /// How many silos start, named <c>silo-1</c>, <c>silo-2</c> and so on. 1 by default; it takes 3 to outlive a killed one.
    /// </summary>
    public int Silos { get; set; } = 1;

    /// <summary>Configures each silo after <c>AddCluster()</c>: sagas, services of your grains, options, logging.</summary>
    public Action<ISiloBuilder>? ConfigureSilo { get; set; }

    /// <summary>Configures each client after <c>AddCluster()</c>.</summary>
    public Action<IClientBuilder>? ConfigureClient { get; set; }
}
