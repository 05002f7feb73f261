using Cluster.Benchmarks.Results;

namespace Cluster.Benchmarks.Transactions;

/// <summary>
/// Runs the contenders in turn. Each first gets an unmeasured run for JIT warm-up. Throws if a contender's total balance has changed.
/// </summary>
/// <param name="runs">Measured runs of each contender.</param>
/// <param name="duration">How long a run is.</param>
/// <param name="warmUp">How long each contender runs before the first workload.</param>
/// <param name="isApart">
/// Whether to isolate runs, so that each includes all of its contender's <see cref="TransferContender.LateWork"/> and none of another's.
/// This takes two minutes per run of Orleans.Transactions.
/// </param>
internal sealed class TransferComparison(int runs, TimeSpan duration, TimeSpan warmUp, bool isApart)
{
    public async Task RunAsync(TransferWorkload workload, IReadOnlyList<TransferContender> contenders)
    {
        var measured = contenders.ToDictionary(contender => contender, _ => new List<TransferRun>());
        foreach (var contender in Figures.All.Count == 0 ? contenders : [])
        {
            await workload.RunAsync(contender, warmUp);
            await FinishAsync(contender);
        }

        for (var run = 0; run < runs; run++)
        {
            foreach (var contender in contenders)
            {
                GC.Collect();
                await workload.RunAsync(contender, LeadInOf(contender));
                measured[contender].Add(await workload.RunAsync(contender, duration));
                await FinishAsync(contender);
            }
        }

        foreach (var contender in contenders)
        {
            var (total, expected) = (await contender.Total(workload.Accounts), workload.Accounts * ClusterTransfers.Opening);
            if (workload.Accounts == TransactionsCommand.Accounts && total != expected)
                throw new InvalidOperationException($"{contender.Name}: the accounts add up to {total} in place of {expected}.");
        }

        foreach (var (contender, own) in measured)
        {
            Figures.Add(workload.Title, contender.Name,
                ("rate", "/s", own.Select(run => run.PerSecond)),
                ("p50", "ms", own.Select(run => run.Milliseconds(.5))),
                ("p99", "ms", own.Select(run => run.Milliseconds(.99))),
                ("longest", "ms", [own.Max(run => run.Milliseconds(1))]),
                ("processor", "us", own.Select(run => run.ProcessorMicroseconds).OfType<double>()),
                ("repeated", "%", own.Select(run => 100 * run.Repeated)));
        }
    }

    /// <summary>Unmeasured transfers precede a run, so that the measurement includes their deferred work.</summary>
    private TimeSpan LeadInOf(TransferContender contender) =>
        isApart ? contender.LateWork : warmUp < TransferContender.LeastLateWork ? warmUp : TransferContender.LeastLateWork;

    private Task FinishAsync(TransferContender contender) => isApart ? Task.Delay(contender.LateWork) : Task.CompletedTask;
}
