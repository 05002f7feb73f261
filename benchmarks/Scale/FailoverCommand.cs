using System.CommandLine;
using System.Diagnostics;
using Cluster.Benchmarks.Measuring;
using Cluster.Benchmarks.Results;
using Cluster.TestKit.Silos;

namespace Cluster.Benchmarks.Scale;

/// <summary>Kills one silo of an idle cluster, and measures the time until all shards serve writes and locks again.</summary>
internal static class FailoverCommand
{
    private const int Runs = 5;

    /// <summary>Enough to reach every shard.</summary>
    private const int Keys = 400;

    private static readonly TimeSpan QuietAfter = TimeSpan.FromSeconds(17);
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    public static Command Create()
    {
        var count = new Option<int>("--silos") { Description = "The size of the cluster.", DefaultValueFactory = _ => 6 };
        var command = new Command("failover", "How long writes and locks wait after a silo is killed.") { count };
        command.SetAction((arguments, token) => RunAsync(arguments.GetValue(count), token));
        return command;
    }

    private static async Task RunAsync(int count, CancellationToken cancellationToken)
    {
        List<double[]> times = [];
        await using var silos = await SiloProcesses.StartAsync(NodeAssembly.Path, count, cancellationToken);
        for (var run = 0; run < Runs; run++)
        {
            var client = (await ScaleCluster.ConnectAsync(silos, cancellationToken)).Client;
            await UseAllShardsAsync(client, cancellationToken);
            await Task.Delay(QuietAfter, cancellationToken);

            var victim = silos.Silos[run % count];
            victim.Kill();
            var seconds = await UseAllShardsAsync(client, cancellationToken);
            times.Add(seconds);
            Console.WriteLine($"{victim.Name}: writes {seconds[0]:F2} s, locks {seconds[1]:F2} s");
            await silos.DisconnectAsync();
            await silos.RestartAsync(run % count, cancellationToken);
        }

        Figures.Add("writes", "Cluster", ("time", "s", times.Select(seconds => seconds[0])));
        Figures.Add("locks", "Cluster", ("time", "s", times.Select(seconds => seconds[1])));
    }

    private static Task<double[]> UseAllShardsAsync(ClusterClient cluster, CancellationToken cancellationToken) => Task.WhenAll(
        TimeAsync(async name => await cluster.Registers.Get<int>(name).WriteAsync(1, cancellationToken: cancellationToken)),
        TimeAsync(async name => await (await cluster.Locks.AcquireAsync(name, cancellationToken)).DisposeAsync()));

    /// <summary>Returns the seconds until the operation has succeeded for every key.</summary>
    private static async Task<double> TimeAsync(Func<string, Task> operation)
    {
        var clock = Stopwatch.StartNew();
        await Task.WhenAll(Enumerable.Range(0, Keys).Select(async key =>
        {
            while (true)
            {
                try
                {
                    await operation($"failover/{key}");
                    return;
                }
                catch (ClusterException) when (clock.Elapsed < Timeout)
                {
                    await Task.Delay(50);
                }
            }
        }));
        return clock.Elapsed.TotalSeconds;
    }
}
