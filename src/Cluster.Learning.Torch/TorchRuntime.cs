using System.Runtime.InteropServices;
using Cluster.Formats;
using Cluster.Learning.Training;
using static TorchSharp.torch;

namespace Cluster.Learning.Torch;

/// <summary>The process-wide state of libtorch: its native library, threads and random number generator.</summary>
internal static class TorchRuntime
{
    private const int MaxRuns = 6;

    private static readonly Lock RandomGate = new();
    private static readonly Lazy<string?> Loading = new(Load);

    /// <summary>Why libtorch cannot be loaded, with the remedy; null if it can.</summary>
    public static string? Problem => Loading.Value;

    /// <summary>
    /// Prepares the calling thread. Each computation uses one thread, because a parallel sum's rounding depends on the thread count.
    /// </summary>
    /// <exception cref="TableException">libtorch cannot be loaded.</exception>
    public static void Enter()
    {
        if (Problem is { } problem)
            throw new TableException(problem);
        if (get_num_threads() != 1)
            set_num_threads(1);
    }

    /// <summary>Seeds the random number generator and runs code with exclusive use of it.</summary>
    public static T WithSeed<T>(uint seed, Func<T> draw)
    {
        lock (RandomGate)
        {
            manual_seed(seed).Dispose();
            return draw();
        }
    }

    /// <summary>Whether some code draws random numbers.</summary>
    public static bool Draws(Action code)
    {
        return NextAfter(code) != NextAfter(() => { });

        static double NextAfter(Action code) => WithSeed(0, () =>
        {
            code();
            using var next = rand(1, float64);
            return next.item<double>();
        });
    }

    /// <summary>
    /// Runs repeatable code, and repeats it if a garbage collection ran meanwhile. TorchSharp does not keep a <c>Scalar</c> alive during a
    /// native call, so libtorch may read one that was just finalized, and then fail or compute with another number.
    /// </summary>
    /// <param name="code">The code.</param>
    /// <param name="numbers">The numbers of a result. Two runs that agree on them are accepted.</param>
    public static T Confirm<T>(Func<T> code, Func<T, float[]> numbers)
    {
        float[]? previous = null;
        for (var run = 1; run < MaxRuns; run++)
        {
            var collections = GC.CollectionCount(0);
            try
            {
                var result = code();
                if (GC.CollectionCount(0) == collections)
                    return result;
                var current = numbers(result);
                if (previous is not null && current.SequenceEqual(previous))
                    return result;
                previous = current;
            }
            catch (ExternalException) when (GC.CollectionCount(0) != collections)
            {
                // Retry. A real failure will recur.
            }
        }

        // The code fails every time, or has randomness of its own.
        return code();
    }

    private static string? Load()
    {
        try
        {
            zeros(1).Dispose();
            return null;
        }
        catch (Exception e) when (e is TypeInitializationException or NotSupportedException or DllNotFoundException)
        {
            return "Torch's native library cannot be loaded. "
                + "The silos' project needs the libtorch package of its platform, such as libtorch-cpu-linux-x64. "
                + "On Linux it needs the libstdc++ of GCC 13 or later: Ubuntu 24.04 and Debian 13 have it; "
                + "elsewhere name a folder with one in LD_LIBRARY_PATH. "
                + $"TorchSharp reports: {e.GetBaseException().Message.Split('\n')[0]}";
        }
    }
}
