using Cluster.Benchmarks.Results;

namespace Cluster.Benchmarks.Locks;

/// <summary>Runs the contenders in turn. Each first gets an unmeasured run for JIT warm-up.</summary>
internal sealed class LockComparison(int runs, TimeSpan duration, TimeSpan warmUp)
{
    public async Task RunAsync(LockWorkload workload, IReadOnlyList<ILockContender> contenders, CancellationToken cancellationToken)
    {
        var measured = contenders.ToDictionary(c => c, _ => new List<LockRun>());
        foreach (var contender in contenders)
            await workload.RunAsync(contender, warmUp, cancellationToken);

        for (var run = 0; run < runs; run++)
        {
            foreach (var contender in contenders)
            {
                GC.Collect();
                var (client, servers) = (Environment.CpuUsage.TotalTime, contender.ServerTime);
                var result = await workload.RunAsync(contender, duration, cancellationToken);
                var taken = Environment.CpuUsage.TotalTime - client + (contender.ServerTime - servers);
                measured[contender].Add(result with { ProcessorMicroseconds = taken?.TotalMicroseconds / result.Counts.Sum() });
            }
        }

        foreach (var (contender, own) in measured)
        {
            Figures.Add(workload.Title, contender.Name,
                ("rate", "/s", own.Select(run => run.PerSecond)),
                ("p50", "us", own.Select(run => run.Microseconds(.5))),
                ("p99", "us", own.Select(run => run.Microseconds(.99))),
                ("fairness", "", own.Select(run => run.Jain)),
                ("processor", "us", own.Select(run => run.ProcessorMicroseconds).OfType<double>()));
        }
    }
}
