namespace Cluster.Dashboard.Live;

/// <summary>The cluster's overall health.</summary>
internal enum Health
{
    /// <summary>Nothing has been read yet.</summary>
    Unknown,

    /// <summary>Silos are active and nothing is wrong.</summary>
    Healthy,

    /// <summary>The cluster is serving, but has a problem.</summary>
    Degraded,

    /// <summary>No silo can be reached.</summary>
    Unhealthy,
}
