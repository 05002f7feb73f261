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
        var beside = new Option<string[]>("--beside") { Description = "The silo program of another version, for a second cluster." };
        var command = new Command("failover", "How long writes and locks wait after a silo is killed.") { count, beside };
        command.SetAction((arguments, token) =>
            RunAsync([NodeAssembly.Path, .. arguments.GetValue(beside)!.Select(Path.GetFullPath)], arguments.GetValue(count), token));
        return command;
    }

    private static async Task RunAsync(string[] programs, int count, CancellationToken cancellationToken)
    {
        List<SiloProcesses> clusters = [];
        List<(string Program, double Writes, double Locks)> times = [];
        try
        {
            foreach (var program in programs)
                clusters.Add(await SiloProcesses.StartAsync(program, count, cancellationToken));
            for (var run = 0; run < Runs; run++)
            {
                List<ClusterClient> clients = [];
                foreach (var silos in clusters)
                {
                    clients.Add((await ScaleCluster.ConnectAsync(silos, cancellationToken)).Client);
                    await UseAllShardsAsync(clients[^1], cancellationToken);
                }

                await Task.Delay(QuietAfter, cancellationToken);
                var turns = programs.Zip(clusters, clients);
                foreach (var (program, silos, client) in run % 2 == 0 ? turns.Reverse() : turns)
                {
                    var victim = silos.Silos[run % count];
                    victim.Kill();
                    var seconds = await UseAllShardsAsync(client, cancellationToken);
                    times.Add((program, seconds[0], seconds[1]));
                    Console.WriteLine($"{victim.Name}: writes {seconds[0]:F2} s, locks {seconds[1]:F2} s  {program}");
                    await silos.DisconnectAsync();
                }

                await Task.WhenAll(clusters.Select(silos => silos.RestartAsync(run % count, cancellationToken)));
            }
        }
        finally
        {
            await Task.WhenAll(clusters.Select(silos => silos.DisposeAsync().AsTask()));
        }

        foreach (var runs in times.GroupBy(time => time.Program))
        {
            Figures.Add("writes", BesideClusters.NameOf(runs.Key), ("time", "s", runs.Select(run => run.Writes)));
            Figures.Add("locks", BesideClusters.NameOf(runs.Key), ("time", "s", runs.Select(run => run.Locks)));
        }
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
