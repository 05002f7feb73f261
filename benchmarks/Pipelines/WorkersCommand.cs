using System.CommandLine;
using Cluster.Benchmarks.Measuring;
using Cluster.Benchmarks.Streams;
using Cluster.Benchmarks.WordCount;
using Cluster.Data;
using Cluster.Streams;
using Cluster.TestKit.Silos;

namespace Cluster.Benchmarks.Pipelines;

/// <summary>The cost of code workers: the same functions on two clusters, one of which has them in its silos' own program.</summary>
internal static class WorkersCommand
{
    private const long Events = 30_000_000;

    public static Command Create()
    {
        var runs = new Option<int>("--runs") { Description = "Measured runs of each contender.", DefaultValueFactory = _ => 5 };
        var only = new Option<string>("--only") { Description = "A part of the workloads' names.", DefaultValueFactory = _ => "" };
        var command = new Command("workers", "Pipelines and streams in code workers, beside the same code in the silos.") { runs, only };
        command.SetAction((arguments, stop) => RunAsync(arguments.GetValue(runs), arguments.GetValue(only)!, stop));
        return command;
    }

    private static async Task RunAsync(int runs, string only, CancellationToken stop)
    {
        await using var isolating = await StartAsync(isCompiledIn: false, stop);
        await using var trusting = await StartAsync(isCompiledIn: true, stop);
        var (workers, silos) = (await isolating.ConnectAsync(stop), await trusting.ConnectAsync(stop));
        var (small, large) = (Path.Combine(isolating.Folder, "small.txt"), Path.Combine(isolating.Folder, "large.txt"));
        await File.WriteAllTextAsync(small, "hello\nworlds\n", stop);
        Corpus.Write(large, 100_000_000);

        await CompareAsync("words of 13 bytes", 8 * runs, cluster => TopAsync(WordPipelines.Called(cluster.Data, small)));
        await CompareAsync("words of 111 MB", runs, cluster => TopAsync(WordPipelines.Called(cluster.Data, large)));
        foreach (var keys in (int[])[10_000, 1_000_000])
        {
            await CompareAsync($"CountByKey, {keys:N0} keys", runs, cluster => CountAsync(cluster, Clicks.Counted, Events, keys));
            await CompareAsync($"Process, {keys:N0} keys", runs, cluster => CountAsync(cluster, Clicks.Processed, Events / 2, keys));
        }

        async Task CompareAsync(string workload, int times, Func<ClusterClient, Task<string>> work)
        {
            Contender[] contenders = [new("Cluster", workers, work), new("Cluster, in the silo", silos, work)];
            if (workload.Contains(only, StringComparison.Ordinal))
                await Comparison.RunAsync(workload, contenders, times, stop);
        }

        async Task<string> TopAsync(Dataset<KeyValuePair<string, long>> words) =>
            string.Concat(await words.TopAsync(TopWordsContender.Top, stop));

        async Task<string> CountAsync(ClusterClient cluster, Func<ClusterStreams, long, int, StreamOutputs> count, long events, int keys)
        {
            var streams = cluster.Streams;
            var counts = await StreamThroughput.CountAsync(streams, count(streams, events, keys), status => status.Events == events, stop);
            return string.Concat(counts.OrderBy(one => one.Key));
        }
    }

    /// <summary>Silos that load the benchmarks at their start run their functions themselves.</summary>
    private static async Task<SiloProcesses> StartAsync(bool isCompiledIn, CancellationToken cancellationToken)
    {
        var own = typeof(WordPipelines).Assembly.Location;
        var settings = new Dictionary<string, string> { ["Cluster__Data__Workers"] = $"{Math.Max(1, Environment.ProcessorCount / 2)}" };
        if (isCompiledIn)
            (settings["Cluster__Sagas__Assemblies__0"], settings["Cluster__Data__AllowUploads"]) = (own, "false");

        var silos = await SiloProcesses.StartAsync(NodeAssembly.Path, 2, cancellationToken, settings);
        File.Copy(own, Path.Combine(silos.JobAssemblies, Path.GetFileName(own)));
        return silos;
    }

    private sealed class Contender(string name, ClusterClient cluster, Func<ClusterClient, Task<string>> work) : IContender
    {
        public string Name => name;

        public bool IsOnSilos => true;

        public Task<string> RunAsync(CancellationToken cancellationToken) => work(cluster);
    }
}
