using System.Diagnostics;
using Cluster.Benchmarks.Results;

namespace Cluster.Benchmarks.Locks;

/// <summary>One caller reacquires a sticky lock in a loop. The process keeps the lock, so no messages are sent.</summary>
internal static class StickyReacquire
{
    private const int Batch = 1000;

    public static void Measure(ClusterClient cluster, int runs, TimeSpan duration) => Figures.Add(
        "1 caller, sticky", "Cluster", ("rate", "/s", Enumerable.Range(0, runs + 1).Select(_ => Run(cluster, duration)).ToList().Skip(1)));

    private static double Run(ClusterClient cluster, TimeSpan duration)
    {
        var sticky = cluster.Locks.Lock("sticky", sticky: true);
        var started = Stopwatch.GetTimestamp();
        var count = 0;
        while (Stopwatch.GetElapsedTime(started) < duration)
        {
            for (var i = 0; i < Batch; i++)
                sticky.AcquireAsync().AsTask().GetAwaiter().GetResult().Dispose();

            count += Batch;
        }

        return count / Stopwatch.GetElapsedTime(started).TotalSeconds;
    }
}
