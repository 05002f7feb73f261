using System.CommandLine;
using System.Diagnostics;
using System.Security.Cryptography;
using Cluster.Benchmarks.Registers;
using Cluster.Benchmarks.Results;
using Cluster.Benchmarks.Scale;
using Cluster.Benchmarks.Servers;
using Cluster.TestKit.Silos;

namespace Cluster.Benchmarks.Distance;

/// <summary>Counts the round trips in a row that operations take, with three servers and a client on four distant hosts.</summary>
internal static class DistanceCommand
{
    /// <summary>The operations of a run. The warm-up has enough for the client to open its links.</summary>
    private const int Measured = 10, WarmUp = 60;

    private static readonly TimeSpan RoundTrip = TimeSpan.FromMilliseconds(22);

    public static Command Create()
    {
        var runs = new Option<int>("--runs") { Description = "Measured runs of each contender.", DefaultValueFactory = _ => 5 };
        var only = new Option<string>("--only") { Description = "A part of the workloads' names.", DefaultValueFactory = _ => "" };
        var command = new Command("distance", "Round trips between distant hosts, beside etcd. Needs root.") { runs, only };
        command.SetAction((arguments, stop) => RunAsync(arguments.GetValue(runs), arguments.GetValue(only)!, stop));
        return command;
    }

    private static async Task RunAsync(int runs, string only, CancellationToken stop)
    {
        await using var network = new DistantNetwork(RoundTrip);
        await network.StartAsync(3, stop);
        var tls = new Dictionary<string, string> { ["Cluster__Tls__Secret"] = RandomNumberGenerator.GetHexString(64) };
        await using var silos =
            await SiloProcesses.StartAsync(NodeAssembly.Of("tests", "Cluster.Bank"), 3, stop, tls, hosts: network.Hosts);
        var cluster = (await ScaleCluster.ConnectAsync(silos, stop)).Client;
        await using var servers = new EtcdServers(network.Hosts);
        var hasEtcd = await servers.StartAsync(new DirectoryInfo(silos.Folder), stop) is not null;
        using var etcd = hasEtcd ? new EtcdKeys([await servers.FindLeaderAsync(stop)]) : null;
        var calls = 0;
        foreach (var work in DistanceWork.All(cluster, etcd).Where(work => work.Name.Contains(only, StringComparison.Ordinal)))
        {
            (string Name, Func<int, Task>? Call, List<double> Trips)[] contenders = [("Cluster", work.Own, []), ("etcd", work.Etcd, [])];
            contenders = Array.FindAll(contenders, contender => contender.Call is not null);
            for (var run = 0; run <= runs; run++)
            {
                foreach (var (_, call, trips) in contenders)
                    trips.Add(await MeasureAsync(call!, work.Operations, run == 0 ? WarmUp : Measured));
            }

            foreach (var (name, _, trips) in contenders)
                Figures.Add(work.Name, name, ("round trips", "", trips.Skip(1)));
        }

        async Task<double> MeasureAsync(Func<int, Task> call, int operationsPerCall, int operations)
        {
            var (began, done) = (Stopwatch.GetTimestamp(), 0);
            for (; done < operations; done += operationsPerCall)
                await call(calls++).WaitAsync(stop);

            return Stopwatch.GetElapsedTime(began) / RoundTrip / done;
        }
    }
}
