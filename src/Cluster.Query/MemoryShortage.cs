using System.Runtime.InteropServices;
using Cluster.Shared;
using Cluster.Sql.Protocol;

namespace Cluster.Query;

/// <summary>
/// Handles memory exhaustion of the machine or the container. DuckDB's limit does not prevent that, because it excludes the values
/// that functions such as <c>repeat</c> and <c>list</c> build.
/// </summary>
internal static partial class MemoryShortage
{
    private const string Score = "/proc/self/oom_score_adj";

    /// <summary>A thread fills about 10 MB of new memory in this time.</summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(5);

    private static readonly ManualResetEventSlim QueryRuns = new();

    /// <summary>
    /// Makes this process the first choice of Linux's OOM killer, since the silo holds locks and registers. No effect on other systems.
    /// </summary>
    public static void EndThisProcessFirst()
    {
        if (!File.Exists(Score))
            return;

        try
        {
            File.WriteAllText(Score, "1000");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // A container may forbid this. DuckDB's own limit still applies.
        }
    }

    /// <summary>
    /// Ends this process during a query before its container is full. Under cgroup v2, Kubernetes has Linux kill all processes of a
    /// full container, the silo included.
    /// </summary>
    public static void WatchContainer()
    {
        if (ContainerMemory.Find() is { } container)
            new Thread(() => Watch(container)) { IsBackground = true, Name = "memory" }.Start();
    }

    /// <summary>Runs a query while the container's memory is monitored.</summary>
    public static T Watched<T>(Func<T> query)
    {
        QueryRuns.Set();
        var answer = query();
        QueryRuns.Reset();
        return answer;
    }

    private static void Watch(ContainerMemory container)
    {
        while (true)
        {
            QueryRuns.Wait();
            var free = container.Free();

            // A large worker exits first, which spares concurrent small queries.
            if (free < container.Limit / 16 || (free < container.Limit / 8 && Environment.WorkingSet > container.Limit / 4))
                Exit(WorkerExit.ContainerFull);

#pragma warning disable RS0030 // A dedicated thread: a timer needs the thread pool, which a busy query can starve.
            Thread.Sleep(PollInterval);
#pragma warning restore RS0030
        }
    }

    /// <summary>Unlike <see cref="Environment.Exit"/>, stops DuckDB's threads immediately.</summary>
    [LibraryImport("libc", EntryPoint = "_exit")]
    private static partial void Exit(int code);
}
