using System.CommandLine;
using System.Diagnostics;
using Cluster.Benchmarks.Transactions.Peers;
using Cluster.TestKit.Silos;

namespace Cluster.Benchmarks.Measuring;

/// <summary>
/// The processor time of silos that hold registers, have served locks, and get no calls; beside silos of Orleans without Cluster.
/// </summary>
internal static class IdleCommand
{
    private const int Runs = 5;

    private static readonly TimeSpan Run = TimeSpan.FromSeconds(4);
    private static readonly string[] Names = ["An idle silo", "An idle silo of Orleans alone"];

    public static Command Create()
    {
        var settle = new Option<double>("--settle")
        {
            Description = "Seconds to wait first: methods that run once a second are optimized only after half a minute.",
            DefaultValueFactory = _ => 45,
        };
        var command = new Command("idle", "The processor time of an idle silo.") { settle };
        command.SetAction((arguments, cancellationToken) => RunAsync(TimeSpan.FromSeconds(arguments.GetValue(settle)), cancellationToken));
        return command;
    }

    private static async Task RunAsync(TimeSpan settle, CancellationToken cancellationToken)
    {
        await using var silos = await SiloProcesses.StartAsync(NodeAssembly.Path, 3, cancellationToken);
        await using var plain = await OrleansSilos.StartAsync("memory", "-", cancellationToken);
        var cluster = await silos.ConnectAsync(cancellationToken);
        for (var number = 0; number < 1000; number++)
        {
            await using var held = await cluster.Locks.AcquireAsync($"idle/{number}", cancellationToken);
            await cluster.Registers.Get<int>(held.Name).WriteAsync(number, cancellationToken: cancellationToken);
        }

        await Task.Delay(settle, cancellationToken);
        var shares = await Task.WhenAll(
            MeasureAsync([.. silos.Silos.Select(silo => silo.Id)], cancellationToken),
            MeasureAsync([.. plain.ProcessIds], cancellationToken));
        foreach (var (name, share) in Names.Zip(shares))
        {
            Console.WriteLine(
                $"{name} takes {Statistics.Median(share):P1} of a processor ({share.Min():P1} to {share.Max():P1} in {Runs} runs).");
        }
    }

    private static async Task<List<double>> MeasureAsync(int[] processes, CancellationToken cancellationToken)
    {
        var shares = new List<double>();
        for (var run = 0; run < Runs; run++)
        {
            var (before, began) = (processes.Average(Seconds), Stopwatch.GetTimestamp());
            await Task.Delay(Run, cancellationToken);
            shares.Add((processes.Average(Seconds) - before) / Stopwatch.GetElapsedTime(began).TotalSeconds);
        }

        return shares;
    }

    private static double Seconds(int id)
    {
        using var process = Process.GetProcessById(id);
        return process.TotalProcessorTime.TotalSeconds;
    }
}
