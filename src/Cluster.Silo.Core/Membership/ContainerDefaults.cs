namespace Cluster.Silo.Membership;

/// <summary>Defaults that a silo derives from its container's host name and memory limit.</summary>
internal static class ContainerDefaults
{
    private const long MaxForData = 1L << 30;
    private const long MinDataBytes = 16L << 20;

    /// <summary>
    /// The container's host name, or null outside a container. Registers are stored under the silo's name, so the deployment must keep the
    /// host name stable for each volume, as a StatefulSet does.
    /// </summary>
    public static string? Name =>
        Environment.GetEnvironmentVariable("DOTNET_RUNNING_IN_CONTAINER") is "true" or "1" ? Environment.MachineName : null;

    /// <summary>
    /// The memory budget for job data: 1 GiB, but at most a third of the process's memory, which training and grains also use.
    /// </summary>
    public static long DataMemory(long available) => Math.Clamp(available / 3, MinDataBytes, MaxForData);
}
