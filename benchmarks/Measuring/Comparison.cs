using System.Diagnostics;
using Cluster.Benchmarks.Results;

namespace Cluster.Benchmarks.Measuring;

/// <summary>
/// Runs the contenders in turn, so that background load affects them equally. The first run of each is a warm-up. Throws if their results
/// differ.
/// </summary>
internal static class Comparison
{
    public static async Task RunAsync(string workload, IReadOnlyList<IContender> contenders, int runs, CancellationToken cancellationToken)
    {
        var all = contenders.ToDictionary(contender => contender, _ => new List<(double Seconds, double? Processor, long Bytes)>());
        string? expected = null;
        for (var run = 0; run <= runs; run++)
        {
            foreach (var contender in contenders)
            {
                GC.Collect();
                PeakMemory.Begin();
                var (processor, started) = (ProcessorTime.OfFamily(contender.Processes), Stopwatch.GetTimestamp());
                var result = await contender.RunAsync(cancellationToken);
                all[contender].Add((
                    Stopwatch.GetElapsedTime(started).TotalSeconds,
                    (ProcessorTime.OfFamily(contender.Processes) - processor)?.TotalSeconds,
                    contender.Processes.Count > 0 ? PeakMemory.Total(contender.Processes) : PeakMemory.Bytes(own: !contender.IsOnSilos)));
                expected ??= result;
                if (result != expected)
                    throw new InvalidOperationException($"{contender.Name} came to {result}, {contenders[0].Name} to {expected}.");
            }
        }

        foreach (var (contender, own) in all)
        {
            Figures.Add(workload, contender.Name,
                ("time", "s", own.Skip(1).Select(run => run.Seconds)),
                ("first run", "s", [own[0].Seconds]),
                ("processor", "s", own.Skip(1).Select(run => run.Processor).OfType<double>()),
                ("memory", "MB", [own.Max(run => run.Bytes) / 1e6]));
        }
    }
}
