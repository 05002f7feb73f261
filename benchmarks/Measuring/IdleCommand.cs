using System.CommandLine;
using System.Diagnostics;
using Cluster.Programs.Nodes;

namespace Cluster.Benchmarks.Measuring;

/// <summary>The processor time of silos that hold registers, have served locks, and get no calls.</summary>
internal static class IdleCommand
{
    private const int Runs = 5;

    private static readonly TimeSpan Run = TimeSpan.FromSeconds(4);

    public static Command Create()
    {
        var settle = new Option<double>("--settle") { Description = "Seconds to wait first: methods that run once a second are optimized only after half a minute.", DefaultValueFactory = _ => 45 };
        var command = new Command("idle", "The processor time of an idle silo.") { settle };
        command.SetAction((arguments, cancellationToken) => RunAsync(TimeSpan.FromSeconds(arguments.GetValue(settle)), cancellationToken));
        return command;
    }

    private static async Task RunAsync(TimeSpan settle, CancellationToken cancellationToken)
    {
        await using var silos = await SiloProcesses.StartAsync(NodeAssembly.Path, 3, cancellationToken);
        var cluster = await silos.ConnectAsync(cancellationToken);
        for (var number = 0; number < 1000; number++)
        {
            await using var held = await cluster.Locks.AcquireAsync($"idle/{number}", cancellationToken);
            await cluster.Registers.Get<int>(held.Name).WriteAsync(number, cancellationToken: cancellationToken);
        }

        await Task.Delay(settle, cancellationToken);
        var shares = new List<double>();
        for (var run = 0; run < Runs; run++)
        {
            var (before, began) = (silos.Silos.Average(Seconds), Stopwatch.GetTimestamp());
            await Task.Delay(Run, cancellationToken);
            shares.Add((silos.Silos.Average(Seconds) - before) / Stopwatch.GetElapsedTime(began).TotalSeconds);
        }

        Console.WriteLine($"An idle silo takes {Statistics.Median(shares):P1} of a processor ({shares.Min():P1} to {shares.Max():P1} in {Runs} runs).");
    }

    private static double Seconds(SiloProcess silo)
    {
        using var process = Process.GetProcessById(silo.Id);
        return process.TotalProcessorTime.TotalSeconds;
    }
}
