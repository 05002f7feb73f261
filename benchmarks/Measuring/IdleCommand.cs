using System.CommandLine;
using System.Diagnostics;
using Cluster.Benchmarks.Results;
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
        command.SetAction((arguments, token) =>
            RunAsync(arguments.GetRequiredValue(silos), TimeSpan.FromSeconds(arguments.GetValue(settle)), token));
        return command;
    }

    private static async Task RunAsync(int[] sizes, TimeSpan settle, CancellationToken cancellationToken)
    {
        await using var plain = sizes.Contains(0) ? await OrleansSilos.StartAsync("memory", "-", cancellationToken) : null;
        List<SiloProcesses> started = [];
        try
        {
            foreach (var size in sizes.Where(size => size > 0))
            {
                started.Add(await SiloProcesses.StartAsync(NodeAssembly.Path, size, cancellationToken));
                await UseAsync(await started[^1].ConnectAsync(cancellationToken), cancellationToken);
            }

            await Task.Delay(settle, cancellationToken);
            List<(string Name, int[] Processes)> clusters =
                [.. started.Select(silos => ($"among {silos.Silos.Count}", silos.Silos.Select(silo => silo.Id).ToArray()))];
            if (plain is not null)
                clusters.Add(("Orleans alone", [.. plain.ProcessIds]));

            var shares = await Task.WhenAll(clusters.Select(cluster => MeasureAsync(cluster.Processes, cancellationToken)));
            foreach (var (cluster, runs) in clusters.Zip(shares))
                Figures.Add("an idle silo", cluster.Name, ("processor", "%", runs));
        }
        finally
        {
            await Task.WhenAll(started.Select(silos => silos.DisposeAsync().AsTask()));
        }
    }

    private static async Task UseAsync(ClusterClient cluster, CancellationToken cancellationToken)
    {
        for (var number = 0; number < 1000; number++)
        {
            await using var held = await cluster.Locks.AcquireAsync($"idle/{number}", cancellationToken);
            await cluster.Registers.Get<int>(held.Name).WriteAsync(number, cancellationToken: cancellationToken);
        }
    }

    /// <summary>Returns for each run the average silo's share of a processor, in percent.</summary>
    private static async Task<List<double>> MeasureAsync(int[] processes, CancellationToken cancellationToken)
    {
        List<double> shares = [];
        for (var run = 0; run < Runs; run++)
        {
            var (before, began) = (processes.Average(Seconds), Stopwatch.GetTimestamp());
            await Task.Delay(Run, cancellationToken);
            shares.Add(100 * (processes.Average(Seconds) - before) / Stopwatch.GetElapsedTime(began).TotalSeconds);
        }

        return shares;
    }

    private static double Seconds(int id)
    {
        using var process = Process.GetProcessById(id);
        return process.TotalProcessorTime.TotalSeconds;
    }
}
