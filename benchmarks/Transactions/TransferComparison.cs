using System.Globalization;
using Cluster.Benchmarks.Measuring;
using Spectre.Console;

namespace Cluster.Benchmarks.Transactions;

/// <summary>
/// Runs the contenders in turn and prints medians. Each first gets an unmeasured run for JIT warm-up. A ratio is the first contender's
/// throughput divided by another's. Throws if a contender's total balance has changed.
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
    private const int PipeWidth = 170;

    /// <summary>The results for the JSON report, one per contender and workload.</summary>
    public List<object> Figures { get; } = [];

    public async Task RunAsync(TransferWorkload workload, IReadOnlyList<TransferContender> contenders)
    {
        var measured = contenders.ToDictionary(contender => contender, _ => new List<TransferRun>());
        foreach (var contender in Figures.Count == 0 ? contenders : [])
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

        Print(workload, contenders, measured);
    }

    /// <summary>Unmeasured transfers precede a run, so that the measurement includes their deferred work.</summary>
    private TimeSpan LeadInOf(TransferContender contender) =>
        isApart ? contender.LateWork : warmUp < TransferContender.LeastLateWork ? warmUp : TransferContender.LeastLateWork;

    private Task FinishAsync(TransferContender contender) => isApart ? Task.Delay(contender.LateWork) : Task.CompletedTask;

    private void Print(
        TransferWorkload workload, IReadOnlyList<TransferContender> contenders, Dictionary<TransferContender, List<TransferRun>> measured)
    {
        if (Console.IsOutputRedirected)
            AnsiConsole.Profile.Width = PipeWidth;

        var table = new Table().Title(Markup.Escape(workload.Title))
            .AddColumns("contender", "transfers/s", "least", "most", "p50 ms", "p99 ms", "longest ms", "processor us", "repeated", "ratio");
        var first = Statistics.Median(measured[contenders[0]].Select(run => run.PerSecond));
        foreach (var contender in contenders)
        {
            var results = measured[contender];
            var rate = Statistics.Median(results.Select(run => run.PerSecond));
            var (p50, p99) = (
                Statistics.Median(results.Select(run => run.Milliseconds(.5))),
                Statistics.Median(results.Select(run => run.Milliseconds(.99))));
            var (longest, repeated) = (results.Max(run => run.Milliseconds(1)), results.Average(run => run.Repeated));
            var processor = results.Exists(run => run.ProcessorMicroseconds is null)
                ? (double?)null
                : Statistics.Median(results.Select(run => run.ProcessorMicroseconds!.Value));
            table.AddRow(
                Markup.Escape(contender.Name),
                Number("N0", rate),
                Number("N0", results.Min(run => run.PerSecond)),
                Number("N0", results.Max(run => run.PerSecond)),
                Number("F2", p50),
                Number("F1", p99),
                Number("N0", longest),
                processor is { } used ? Number("N0", used) : "?",
                Number("P1", repeated),
                Number("F2", first / rate));
            Figures.Add(new
            {
                workload = workload.Title,
                contender = contender.Name,
                median = rate,
                perSecond = results.Select(run => run.PerSecond),
                p50,
                p99,
                longest,
                processor,
                repeated,
                ratio = first / rate,
            });
        }

        AnsiConsole.Write(table);
    }

    private static string Number(string format, double value) => value.ToString(format, CultureInfo.InvariantCulture);
}
