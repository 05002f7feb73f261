namespace Cluster.Sql.Protocol;

/// <summary>Exit codes of a query worker that its silo explains to the caller.</summary>
internal static class WorkerExit
{
    /// <summary>The worker ended itself because its container was running out of memory.</summary>
    public const int ContainerFull = 75;
}
