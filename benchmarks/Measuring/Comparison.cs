using System.Diagnostics;

namespace Cluster.Benchmarks.Measuring;

/// <summary>
/// Runs the contenders in turn, so that background load affects them equally. The first run of each is a warm-up. Throws if their results
/// differ.
/// </summary>
internal static class Comparison
{
    public static async Task<IReadOnlyList<Measurement>> RunAsync(
        IReadOnlyList<IContender> contenders, int runs, Action<string, int, double> measured, CancellationToken cancellationToken)
    {
        var all = contenders.ToDictionary(contender => contender, _ => new List<MeasuredRun>());
        string? expected = null;
        for (var run = 0; run <= runs; run++)
        {
            foreach (var contender in contenders)
            {
                GC.Collect();
                PeakMemory.Begin();
                var (processor, started) = (ProcessorTime.OfFamily(contender.Processes), Stopwatch.GetTimestamp());
                var result = await contender.RunAsync(cancellationToken);
                var elapsed = Stopwatch.GetElapsedTime(started).TotalSeconds;
                all[contender].Add(new MeasuredRun(
                    elapsed, (ProcessorTime.OfFamily(contender.Processes) - processor)?.TotalSeconds ?? 0,
                    contender.Processes.Count > 0 ? PeakMemory.Total(contender.Processes) : PeakMemory.Bytes(own: !contender.IsOnSilos)));
                expected ??= result;
                if (result != expected)
                    throw new InvalidOperationException($"{contender.Name} came to {result}, {contenders[0].Name} to {expected}.");

                measured(contender.Name, run, elapsed);
            }
        }

        return [.. contenders.Select(contender => new Measurement(contender.Name, all[contender]))];
    }
}
