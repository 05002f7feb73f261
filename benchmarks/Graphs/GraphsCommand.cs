using System.CommandLine;
using System.Diagnostics;
using Cluster.Benchmarks.Measuring;
using Cluster.Benchmarks.Results;
using Cluster.TestKit.Silos;

namespace Cluster.Benchmarks.Graphs;

/// <summary>Compares graph algorithms with igraph and GraphX on a skewed random graph.</summary>
internal static class GraphsCommand
{
    public static Command Create()
    {
        var edges = new Option<int>("--edges") { Description = "The size of the graph.", DefaultValueFactory = _ => 5_000_000 };
        var runs = new Option<int>("--runs") { Description = "Measured runs, after one to warm up.", DefaultValueFactory = _ => 5 };
        var silos = new Option<int[]>("--silos") { Description = "A cluster's size. Can be repeated.", DefaultValueFactory = _ => [1] };
        var only = new Option<string[]>("--only") { Description = "A job. Can be repeated." }.AcceptOnlyFromAmong(ClusterGraph.AllJobs);
        var igraph = new Option<string?>("--igraph") { Description = "A Python with igraph. Default: CLUSTER_PYTHON." };
        var graphx = new Option<string?>("--graphx") { Description = "A Python with pyspark. GraphX takes minutes." };
        var command = new Command("graphs", "PageRank, components, paths and triangles, beside igraph and GraphX.")
        {
            edges, runs, silos, only, igraph, graphx,
        };
        command.SetAction(async (arguments, cancellationToken) =>
        {
            using var folder = new TemporaryFolder();
            var file = folder.File("edges.tsv");
            Console.WriteLine($"{Write(file, arguments.GetValue(edges)):N0} vertices, {arguments.GetValue(edges):N0} edges");
            List<IGraphContender> contenders = [];
            try
            {
                foreach (var size in arguments.GetValue(silos)!)
                {
                    var cluster = await SiloProcesses.StartAsync(NodeAssembly.Path, size, cancellationToken);
                    contenders.Add(new ClusterGraph(cluster, await cluster.ConnectAsync(cancellationToken), file));
                }
                if ((arguments.GetValue(igraph) ?? Environment.GetEnvironmentVariable("CLUSTER_PYTHON")) is { Length: > 0 } python)
                    contenders.Add(new PeerGraph("igraph", python, file, "load", "pagerank", "components", "paths", "triangles"));
                if (arguments.GetValue(graphx) is { } spark)
                    contenders.Add(new PeerGraph("GraphX", spark, file, "load", "pagerank20", "components"));

                var jobs = arguments.GetValue(only) is [_, ..] chosen ? chosen : ClusterGraph.AllJobs;

                // A load that was not asked for runs once, without warming up.
                foreach (var job in jobs.Prepend("load").Distinct())
                {
                    var able = contenders.FindAll(contender => contender.Jobs.Contains(job));
                    await CompareAsync(job, able, jobs.Contains(job) ? arguments.GetValue(runs) : 0, cancellationToken);
                }
            }
            finally
            {
                foreach (var contender in contenders)
                    await contender.DisposeAsync();
            }
        });
        return command;
    }

    private static async Task CompareAsync(string job, List<IGraphContender> contenders, int runs, CancellationToken cancellationToken)
    {
        var times = new List<(IGraphContender Contender, double? Processor, double Wall)>();
        PeakMemory.Begin();
        foreach (var contender in Enumerable.Range(0, 1 + runs).SelectMany(_ => contenders))
        {
            var (before, began) = (ProcessorTime.OfFamily(contender.Processes), Stopwatch.GetTimestamp());
            await contender.RunAsync(job, cancellationToken);
            var wall = Stopwatch.GetElapsedTime(began).TotalSeconds;
            times.Add((contender, (ProcessorTime.OfFamily(contender.Processes) - before)?.TotalSeconds, wall));
        }

        var ours = await contenders[0].AnswerAsync(cancellationToken);
        foreach (var own in times.Skip(runs == 0 ? 0 : contenders.Count).GroupBy(time => time.Contender))
        {
            var (megabytes, answer) = (PeakMemory.Total(own.Key.Processes) / 1e6, await own.Key.AnswerAsync(cancellationToken));
            Figures.Add(job, own.Key.Name,
                ("processor", "s", own.Select(time => time.Processor).OfType<double>()),
                ("time", "s", own.Select(time => time.Wall)),
                ("memory", "MB", [megabytes]));

            // GraphX drops the rank of dead ends and rescales at the end, so it approaches the same ranks by another route.
            if (Math.Abs(answer - ours) > (job == "pagerank20" ? ours / 100 : 1e-9))
                throw new InvalidOperationException($"{own.Key.Name} has another answer than {contenders[0].Name}.");
        }
    }

    // R-MAT with Graph500's probabilities. Vertices are numbered as they appear, because igraph treats gaps as isolated vertices.
    public static int Write(string file, int edges)
    {
        var (random, numbers, bits) = (new Random(1), new Dictionary<int, int>(), int.Log2(edges / 16) + 1);
        using var text = File.CreateText(file);
        for (var edge = 0; edge < edges; edge++)
        {
            var (from, to) = (0, 0);
            for (var bit = 0; bit < bits; bit++)
            {
                var draw = random.Next(100);
                (from, to) = (2 * from + (draw >= 76 ? 1 : 0), 2 * to + (draw is (>= 57 and < 76) or >= 95 ? 1 : 0));
            }
            numbers.TryAdd(from, numbers.Count);
            numbers.TryAdd(to, numbers.Count);
            text.WriteLine($"{numbers[from]}\t{numbers[to]}");
        }
        return numbers.Count;
    }
}
