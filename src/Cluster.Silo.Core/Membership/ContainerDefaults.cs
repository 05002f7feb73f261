namespace Cluster.Silo.Membership;

/// <summary>Defaults that a silo derives from its container's host name.</summary>
internal static class ContainerDefaults
{
    /// <summary>
    /// The container's host name, or null outside a container. Registers are stored under the silo's name, so the deployment must keep the
    /// host name stable for each volume, as a StatefulSet does.
    /// </summary>
    public static string? Name =>
        Environment.GetEnvironmentVariable("DOTNET_RUNNING_IN_CONTAINER") is "true" or "1" ? Environment.MachineName : null;
}
