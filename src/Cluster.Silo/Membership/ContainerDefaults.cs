namespace Cluster.Silo.Membership;

/// <summary>What a silo does by itself where a container gives it a name and limits its memory.</summary>
internal static class ContainerDefaults
{
    private const long MostForData = 1L << 30;
    private const long LeastForData = 16L << 20;

    /// <summary>
    /// The container's host name, or null outside one. Who starts a silo gives its container a host name that comes back with the silo's
    /// volume, as the pods of a StatefulSet have it: registers are stored under the silo's name.
    /// </summary>
    public static string? Name =>
        Environment.GetEnvironmentVariable("DOTNET_RUNNING_IN_CONTAINER") is "true" or "1" ? Environment.MachineName : null;

    /// <summary>
    /// The memory for the data of jobs: a gigabyte, but at most a third of what the process may use, for it shares that with learning and
    /// with the silo's grains.
    /// </summary>
    public static long DataMemory(long available) => Math.Clamp(available / 3, LeastForData, MostForData);
}
