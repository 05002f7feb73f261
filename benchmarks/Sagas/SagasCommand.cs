using System.CommandLine;
using System.Diagnostics;
using Cluster.Benchmarks.Overload;
using Cluster.Benchmarks.Results;
using Cluster.Benchmarks.Scale;
using Cluster.Sagas;
using Cluster.TestKit.Silos;

namespace Cluster.Benchmarks.Sagas;

/// <summary>Starts sagas of three empty steps on three silos, and waits for their ends. Strong writes show what one costs.</summary>
internal static class SagasCommand
{
    public static Command Create()
    {
        var runs = new Option<int>("--runs") { Description = "Measured runs of each contender.", DefaultValueFactory = _ => 5 };
        var seconds = new Option<double>("--seconds") { Description = "How long a run starts calls.", DefaultValueFactory = _ => 3 };
        var warmUp = new Option<double>("--warm-up")
        {
            Description = "How long sagas run first. The index is full after 11,520 of them.",
            DefaultValueFactory = _ => 60,
        };
        var command = new Command("sagas", "Sagas of three empty steps, beside Temporal's development server.") { runs, seconds, warmUp };
        command.SetAction((arguments, stop) => RunAsync(
            arguments.GetValue(runs),
            TimeSpan.FromSeconds(arguments.GetValue(seconds)),
            TimeSpan.FromSeconds(arguments.GetValue(warmUp)),
            stop));
        return command;
    }

    private static async Task RunAsync(int runs, TimeSpan measured, TimeSpan warmUp, CancellationToken stop)
    {
        await using var silos = await SiloProcesses.StartAsync(NodeAssembly.Of("tests", "Cluster.Bank"), 3, stop);
        var cluster = (await ScaleCluster.ConnectAsync(silos, stop)).Client;
        await using var temporal = await TemporalPeer.StartAsync(silos.Folder, stop);
        var writes = OverloadWork.Writes(cluster);
        OverloadWork[] peers = temporal is null
            ? []
            : [
                new("Temporal", number => temporal.RunAsync($"run-{number}", isLocal: false)),
                new("Temporal, local activities", number => temporal.RunAsync($"run-{number}", isLocal: true)),
            ];
        OverloadWork[] sagas = [new("Cluster", RunSagaAsync), .. peers];
        OverloadWork[] works = [writes, .. sagas];
        foreach (var work in works)
            await OverloadStep.RunAsync(work, 64, work == sagas[0] ? warmUp : warmUp / 6, TimeSpan.Zero);

        foreach (var (name, callers) in new[] { ("64 callers", 64), ("1 caller", 1) })
        {
            var rates = works.ToDictionary(work => work, _ => new List<double>());
            foreach (var work in Enumerable.Repeat(works, runs).SelectMany(round => round))
            {
                // A call may take longer than the run, so the time includes the wait for the last ones.
                var began = Stopwatch.GetTimestamp();
                var step = await OverloadStep.RunAsync(work, callers, measured, TimeSpan.Zero).WaitAsync(stop);
                if (step.Refused + step.Unknown > 0)
                    throw new InvalidOperationException($"Calls of '{work.Name}' failed.");

                rates[work].Add(step.Done / Stopwatch.GetElapsedTime(began).TotalSeconds);
            }

            foreach (var work in sagas)
            {
                var cost = work == sagas[0] ? rates[writes].Zip(rates[work], (written, ended) => written / ended) : [];
                Figures.Add(name, work.Name, ("rate", "/s", rates[work]), ("cost", "writes", cost));
            }
        }

        async Task RunSagaAsync(int number)
        {
            var end = await (await cluster.Sagas.StartAsync("EmptySaga", $"run-{number}", "", stop)).WaitAsync(stop);
            if (end.State != SagaState.Completed)
                throw new InvalidOperationException($"The saga {end.Id} is {end.State}.");
        }
    }
}
