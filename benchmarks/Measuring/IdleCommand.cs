using System.CommandLine;
using System.Diagnostics;
using Cluster.Benchmarks.Transactions.Peers;
using Cluster.TestKit.Silos;

namespace Cluster.Benchmarks.Measuring;

/// <summary>
/// Compares the processor time of idle silos, which hold registers and have served locks, with that of plain Orleans silos.
/// </summary>
internal static class IdleCommand
{
    private const int Runs = 5;

    private static readonly TimeSpan Run = TimeSpan.FromSeconds(5);

    public static Command Create()
    {
        var settle = new Option<double>("--settle")
        {
            Description = "Seconds to wait first: a silo becomes quiet after 15 s, and the client's lock sessions end after a minute.",
            DefaultValueFactory = _ => 65,
        };
        var silos = new Option<int[]>("--silos")
        {
            Description = "The sizes of the clusters. 0 stands for two silos of Orleans alone.",
            AllowMultipleArgumentsPerToken = true,
            DefaultValueFactory = _ => [0, 3, 9],
        };
        var command = new Command("idle", "The processor time of an idle silo.") { settle, silos };
        command.SetAction(async (arguments, cancellationToken) =>
        {
            var wait = TimeSpan.FromSeconds(arguments.GetValue(settle));
            foreach (var count in arguments.GetRequiredValue(silos))
                await (count == 0 ? RunOrleansAsync(wait, cancellationToken) : RunAsync(count, wait, cancellationToken));
        });
        return command;
    }

    private static async Task RunOrleansAsync(TimeSpan settle, CancellationToken cancellationToken)
    {
        await using var plain = await OrleansSilos.StartAsync("memory", "-", cancellationToken);
        await Task.Delay(settle, cancellationToken);
        await MeasureAsync("of Orleans alone", [.. plain.ProcessIds], cancellationToken);
    }

    private static async Task RunAsync(int count, TimeSpan settle, CancellationToken cancellationToken)
    {
        await using var silos = await SiloProcesses.StartAsync(NodeAssembly.Path, count, cancellationToken);
        var cluster = await silos.ConnectAsync(cancellationToken);
        for (var number = 0; number < 1000; number++)
        {
            await using var held = await cluster.Locks.AcquireAsync($"idle/{number}", cancellationToken);
            await cluster.Registers.Get<int>(held.Name).WriteAsync(number, cancellationToken: cancellationToken);
        }

        await Task.Delay(settle, cancellationToken);
        await MeasureAsync($"among {count}", [.. silos.Silos.Select(silo => silo.Id)], cancellationToken);
    }

    private static async Task MeasureAsync(string name, int[] processes, CancellationToken cancellationToken)
    {
        var runs = new List<double[]>();
        for (var run = 0; run < Runs; run++)
        {
            var (before, began) = (Array.ConvertAll(processes, Seconds), Stopwatch.GetTimestamp());
            await Task.Delay(Run, cancellationToken);
            runs.Add([.. processes.Zip(before, (id, start) => (Seconds(id) - start) / Stopwatch.GetElapsedTime(began).TotalSeconds)]);
        }

        var shares = runs.ConvertAll(run => run.Average());
        var busiest = Enumerable.Range(0, processes.Length).Max(silo => runs.Average(run => run[silo]));
        Console.WriteLine(
            $"An idle silo {name} takes {Statistics.Median(shares):P1} of a processor "
            + $"({shares.Min():P1} to {shares.Max():P1} in {Runs} runs). The busiest takes {busiest:P1} on average.");
    }

    private static double Seconds(int id)
    {
        using var process = Process.GetProcessById(id);
        return process.TotalProcessorTime.TotalSeconds;
    }
}
