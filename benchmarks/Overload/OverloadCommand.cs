using System.CommandLine;
using Cluster.Benchmarks.Measuring;
using Cluster.Benchmarks.Registers;
using Cluster.Benchmarks.Results;
using Cluster.Benchmarks.Scale;
using Cluster.Benchmarks.Servers;
using Cluster.TestKit.Silos;
using Trips;

namespace Cluster.Benchmarks.Overload;

/// <summary>Raises the number of callers far beyond saturation, and measures the rate, the failures, the leases and the memory.</summary>
internal static class OverloadCommand
{
    private static readonly TimeSpan Ramp = TimeSpan.FromSeconds(2);

    /// <summary>For each work, about the number of callers that saturates three silos on two cores.</summary>
    private static readonly Dictionary<string, int> Saturating = new()
    {
        ["writes"] = 300,
        ["transfers"] = 200,
        ["sagas"] = 30,
        ["locks"] = 300,
    };

    public static Command Create()
    {
        var only = new Option<string[]>("--only") { Description = "Which work.", DefaultValueFactory = _ => [.. Saturating.Keys] };
        var factors = new Option<int[]>("--factors")
        {
            Description = "The callers, as multiples of those that saturate the cluster.",
            DefaultValueFactory = _ => [1, 10, 100],
        };
        var runs = new Option<int>("--runs") { Description = "Runs of each step.", DefaultValueFactory = _ => 5 };
        var seconds = new Option<double>("--seconds") { Description = "How long a run is measured.", DefaultValueFactory = _ => 10 };
        only.AcceptOnlyFromAmong([.. Saturating.Keys]).AllowMultipleArgumentsPerToken = factors.AllowMultipleArgumentsPerToken = true;
        var command = new Command("overload", "Up to 100 times the callers that saturate three silos, beside etcd.")
        {
            only, factors, runs, seconds,
        };
        command.SetAction((arguments, cancellationToken) => RunAsync(
            arguments.GetRequiredValue(only),
            arguments.GetRequiredValue(factors),
            arguments.GetValue(runs),
            TimeSpan.FromSeconds(arguments.GetValue(seconds)),
            cancellationToken));
        return command;
    }

    /// <summary>Starts three silos that have the sample's saga.</summary>
    public static Task<SiloProcesses> StartSilosAsync(Dictionary<string, string> settings, CancellationToken cancellationToken)
    {
        settings["Cluster__Sagas__Assemblies__0"] = typeof(TripSaga).Assembly.Location;
        return SiloProcesses.StartAsync(NodeAssembly.Path, 3, cancellationToken, settings);
    }

    private static async Task RunAsync(string[] rows, int[] factors, int runs, TimeSpan measured, CancellationToken cancellationToken)
    {
        await using var silos = await StartSilosAsync([], cancellationToken);
        var connected = await ScaleCluster.ConnectAsync(silos, cancellationToken);
        var cluster = connected.Client;
        await using var servers = new EtcdServers();
        var nodes = rows.Contains("writes") ? await servers.StartAsync(new DirectoryInfo(silos.Folder), cancellationToken) : null;
        using var etcd = nodes is null ? null : new EtcdKeys(nodes);
        foreach (var row in rows)
        {
            OverloadWork[] works = row switch
            {
                "writes" => [OverloadWork.Writes(cluster), .. etcd is null ? [] : new[] { OverloadWork.Writes(etcd) }],
                "transfers" => [OverloadWork.Transfers(cluster)],
                "sagas" => [OverloadWork.Sagas(cluster)],
                _ => [OverloadWork.Locks(cluster)],
            };
            foreach (var work in works)
                await OverloadStep.RunAsync(work, Saturating[row], measured, TimeSpan.Zero);

            await using var held = await cluster.Locks.AcquireAsync($"held/{row}", cancellationToken);
            await using var lease = cluster.Registers.CreateLease(TimeSpan.FromSeconds(10));
            await lease.WriteAsync($"leased/{row}", true, cancellationToken);
            PeakMemory.Begin();
            await MeasureAsync(works, Saturating[row], factors, runs, measured);
            Console.WriteLine($"  lock {(held.IsHeld ? "kept" : "LOST")}, lease {(lease.Lost.IsCancellationRequested ? "LOST" : "kept")}; "
                + $"peak memory: silos {PeakMemory.Total(connected.Processes) >> 20:N0} MiB, "
                + $"client {PeakMemory.Bytes(own: true) >> 20:N0} MiB");
        }

        if (silos.Silos.FirstOrDefault(silo => silo.HasExited) is { } lost)
            throw new InvalidOperationException($"{lost.Name} ended during the run:\n{lost.Output}");
        if (await OverloadWork.SumAccountsAsync(cluster) is var sum and not 0)
            throw new InvalidOperationException($"The transfers changed the sum of the accounts by {sum}.");
    }

    private static async Task MeasureAsync(OverloadWork[] works, int saturating, int[] factors, int runs, TimeSpan measured)
    {
        List<(string Work, int Factor, OverloadStep Step)> steps = [];
        for (var run = 0; run < runs; run++)
        {
            foreach (var (factor, work) in factors.SelectMany(factor => works.Select(work => (factor, work))))
                steps.Add((work.Name, factor, await OverloadStep.RunAsync(work, factor * saturating, Ramp, measured)));
        }

        foreach (var work in steps.GroupBy(step => step.Work))
        {
            var loads = work.GroupBy(step => step.Factor, step => step.Step).ToList();
            var last = loads[^1];
            var calls = (double)last.Sum(step => step.Done + step.Refused + step.Unknown);
            Figures.Add($"{work.Key}, {saturating} callers", "all",
            [
                .. loads.Select(load => ($"{load.Key}×", "/s", load.Select(step => step.Rate))),
                ("share of best", "%", [100 * RateOf(last) / loads.Max(RateOf)]),
                ("refused", "%", [100 * last.Sum(step => step.Refused) / calls]),
                ("unknown", "%", [100 * last.Sum(step => step.Unknown) / calls]),
            ]);
        }
    }

    private static double RateOf(IEnumerable<OverloadStep> steps) => Statistics.Median(steps.Select(step => step.Rate));
}
