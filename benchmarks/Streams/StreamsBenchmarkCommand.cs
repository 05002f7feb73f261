using System.CommandLine;
using System.Diagnostics;
using Cluster.Benchmarks.Measuring;
using Cluster.Benchmarks.Results;
using Cluster.Streams;
using Cluster.TestKit.Silos;

namespace Cluster.Benchmarks.Streams;

/// <summary>
/// Measures streams on silo processes: throughput against Akka.Streams and Dataflow, event-to-view latency, and crash recovery time.
/// </summary>
internal static class StreamsBenchmarkCommand
{
    private const int Samples = 500;

    public static Command Create()
    {
        var keys = new Option<int[]>("--keys")
        {
            Description = "Different keys; several for several streams.",
            DefaultValueFactory = _ => [10_000, 1_000_000],
            AllowMultipleArgumentsPerToken = true,
        };
        var events = new Option<int>("--events") { Description = "Events of a run, in millions.", DefaultValueFactory = _ => 100 };
        var runs = new Option<int>("--runs") { Description = "Measured runs of each contender.", DefaultValueFactory = _ => 5 };
        var only =
            new Option<string?>("--only") { Description = "One measurement. Expiry (ten minutes), SQL and mirror run only if named." }
            .AcceptOnlyFromAmong(
                "throughput", "latency", "recovery", "expiry", "sql", "sql-epochs", "mirror", "mirror-writes", "mirror-view");
        var alone = new Option<bool>("--alone") { Description = "Measure SQL without Spark." };
        var command = new Command(
            "streams", "Streams: throughput beside Akka.Streams and Dataflow, latency of a view, recovery from a kill, SQL beside Spark.")
        {
            keys, events, runs, only, alone,
        };
        command.SetAction(async (arguments, cancellationToken) =>
        {
            switch (arguments.GetValue(only))
            {
                case ("mirror" or "mirror-writes" or "mirror-view") and var name:
                    await Mirror.RunAsync(name, arguments.GetValue(runs), cancellationToken);
                    return;
                case "sql":
                    await ContinuousSql.CompareAsync(arguments.GetValue(alone), arguments.GetValue(runs), cancellationToken);
                    return;
                case "sql-epochs":
                    foreach (var count in arguments.GetValue(keys)!)
                        await ContinuousSql.MeasureEpochsAsync(count, 3 * arguments.GetValue(runs), cancellationToken);

                    return;
            }

            await using var silos = await SiloProcesses.StartAsync(NodeAssembly.Path, 2, cancellationToken);
            var own = typeof(Clicks).Assembly.Location;
            File.Copy(own, Path.Combine(silos.JobAssemblies, Path.GetFileName(own)));
            var cluster = await silos.ConnectAsync(cancellationToken);
            if (arguments.GetValue(only) is "expiry")
                await StreamExpiry.RunAsync(cluster.Streams, cancellationToken);

            if (arguments.GetValue(only) is null or "latency")
                await MeasureLatencyAsync(cluster.Streams, arguments.GetValue(runs), cancellationToken);

            foreach (var count in arguments.GetValue(only) is null or "throughput" ? arguments.GetValue(keys)! : [])
            {
                await StreamThroughput.RunAsync(
                    cluster.Streams, arguments.GetValue(events) * 1_000_000L, count, arguments.GetValue(runs), cancellationToken);
            }

            foreach (var count in arguments.GetValue(only) is null or "recovery" ? arguments.GetValue(keys)! : [])
            {
                var (streams, times) = (cluster.Streams, arguments.GetValue(runs));
                var (counted, processed) = (Clicks.Counted(streams, long.MaxValue, count), Clicks.Processed(streams, long.MaxValue, count));
                await MeasureRecoveryAsync("CountByKey", silos, counted, count, times, cancellationToken);
                await MeasureRecoveryAsync("Process", silos, processed, count, times, cancellationToken);
            }
        });
        return command;
    }

    /// <summary>Measures the time from pushing an event until a client reads it in a view, one event at a time.</summary>
    private static async Task MeasureLatencyAsync(ClusterStreams streams, int runs, CancellationToken cancellationToken)
    {
        await using var stream = await MeasuredStream.StartAsync(Clicks.Pushed(streams), cancellationToken);
        var times = new List<double>();
        while (times.Count < (runs + 1) * Samples)
        {
            var began = Stopwatch.GetTimestamp();
            await stream.Job.PushAsync([Clicks.Of(times.Count, Clicks.ComparedKeys)], cancellationToken: cancellationToken);
            for (long seen = 0; seen <= times.Count;)
                seen = (await streams.ReadViewAsync<KeyValuePair<long, long>>(Clicks.View, cancellationToken)).Sum(count => count.Value);

            times.Add(Stopwatch.GetElapsedTime(began).TotalMilliseconds);
        }

        var sorted = times.Skip(Samples).Order().ToList();
        Figures.Add("a pushed event", "Cluster",
            ("p50", "ms", [Statistics.Median(sorted)]), ("p99", "ms", [sorted[sorted.Count * 99 / 100]]));
    }

    /// <summary>Kills one of two silos under full load, and waits for the first epoch that the other commits alone.</summary>
    private static async Task MeasureRecoveryAsync(
        string name, SiloProcesses silos, StreamOutputs outputs, int keys, int runs, CancellationToken cancellationToken)
    {
        var (epochs, pauses, memory) = (new List<double>(), new List<double>(), new List<double>());
        for (var run = 0; run < runs; run++)
        {
            await silos.ReplaceDeadAsync(cancellationToken);
            PeakMemory.Begin();
            await using var stream = await MeasuredStream.StartAsync(outputs, cancellationToken);
            var full = await stream.WaitAsync(status => status is { Silos: 2, Stages: [_, var own, ..] } && own.Entries > keys * 0.95);
            epochs.Add((await stream.WaitAsync(status => status.Epoch > full.Epoch + 1)).EpochTime.TotalSeconds);
            memory.Add(PeakMemory.Bytes(own: false) / 1e6);

            var killed = Stopwatch.GetTimestamp();
            silos.Silos.First(silo => !silo.HasExited).Kill();
            var alone = await stream.WaitAsync(status => status.Silos == 1);
            await stream.WaitAsync(status => status.Events > alone.Events);
            pauses.Add(Stopwatch.GetElapsedTime(killed).TotalSeconds);
        }

        Figures.Add($"{name}, {keys:N0} keys", "Cluster", ("epoch", "s", epochs), ("memory", "MB", memory), ("after a kill", "s", pauses));
    }
}
