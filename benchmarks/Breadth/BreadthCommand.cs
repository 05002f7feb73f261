using System.CommandLine;
using System.Diagnostics;
using Cluster.Benchmarks.Measuring;
using Cluster.Benchmarks.Results;
using Trips;

namespace Cluster.Benchmarks.Breadth;

/// <summary>Times each feature through each interface that offers it, and lists the worst gaps.</summary>
internal static class BreadthCommand
{
    private const int GapsShown = 8, NotableMilliseconds = 50;

    public static Command Create()
    {
        var tool = new Option<FileInfo>("--tool") { Description = "An installed cluster command.", Required = true };
        var runs = new Option<int>("--runs") { Description = "Measured runs of each interface.", DefaultValueFactory = _ => 5 };
        var only = new Option<string>("--only") { Description = "Only the work with this in its name.", DefaultValueFactory = _ => "" };
        var command = new Command("breadth", "Each feature through C#, the CLI, HTTP and PostgreSQL's protocol, in three sizes.")
        {
            tool.AcceptExistingOnly(), runs, only,
        };
        command.SetAction((arguments, token) =>
            RunAsync(arguments.GetRequiredValue(tool).FullName, arguments.GetValue(runs), arguments.GetValue(only)!, token));
        return command;
    }

    private static async Task RunAsync(string tool, int runs, string only, CancellationToken cancellationToken)
    {
        await using var cluster = new ToolCluster(tool);
        await cluster.StartAsync(["--Cluster:Sagas:Assemblies:0", typeof(TripSaga).Assembly.Location], cancellationToken);
        await using var doors = await Interfaces.ConnectAsync(cluster, cancellationToken);
        List<Timing> timings = [];
        var works = new DataFeatures(doors).All().Concat(new CoordinationFeatures(doors).All());
        foreach (var work in works.Where(work => work.Name.Contains(only, StringComparison.Ordinal)))
        {
            foreach (var size in work.Sizes)
                timings.AddRange(await MeasureAsync(work, size, runs, cancellationToken));
        }

        PrintGaps(timings);
    }

    /// <summary>The first run of each interface is a warm-up. All must come to the same result.</summary>
    private static async Task<List<Timing>> MeasureAsync(BreadthWork work, int size, int runs, CancellationToken cancellationToken)
    {
        await work.Prepare(size);
        List<(string Way, double Milliseconds, long Result)> all = [];
        foreach (var (way, run) in Enumerable.Repeat(work.Ways, runs + 1).SelectMany(round => round))
        {
            cancellationToken.ThrowIfCancellationRequested();
            var began = Stopwatch.GetTimestamp();
            var result = await run(size);
            all.Add((way, Stopwatch.GetElapsedTime(began).TotalMilliseconds, result));
        }

        var name = work.Sizes.Length == 1 ? work.Name : $"{work.Name}, {size:N0}";
        if (all.DistinctBy(run => run.Result).ToList() is [var one, var other, ..])
            throw new InvalidOperationException($"{name}: {one.Way} came to {one.Result}, {other.Way} to {other.Result}.");

        var ways = all.GroupBy(run => run.Way, run => run.Milliseconds).ToList();
        ways.ForEach(times => Figures.Add(name, times.Key, ("time", "ms", times.Skip(1))));
        return ways.ConvertAll(times => new Timing(work, times.Key, Statistics.Median(times.Skip(1))));
    }

    /// <summary>Compares what the largest input adds to the smallest, so that the start of a process does not count.</summary>
    private static void PrintGaps(List<Timing> timings)
    {
        var ways = timings.Where(timing => timing.Work.Sizes.Length > 1)
            .GroupBy(timing => (timing.Work, timing.Way), timing => timing.Milliseconds)
            .Select(way => (way.Key.Work, way.Key.Way, Added: way.Last() - way.First(), Growth: way.Last() / way.ElementAt(1))).ToList();
        var notable = ways.Where(way => way.Added > NotableMilliseconds).ToLookup(way => way.Work);
        Print(
            "times the cheapest interface",
            notable.SelectMany(work => work.Select(way => ($"{way.Work.Name}, {way.Way}", way.Added / work.Min(other => other.Added)))));
        Print("times a tenth of the input", ways.Select(way => ($"{way.Work.Name}, {way.Way}", way.Growth)));

        static void Print(string what, IEnumerable<(string Name, double Factor)> gaps)
        {
            Console.WriteLine($"The worst, {what}:");
            foreach (var (name, factor) in gaps.OrderByDescending(gap => gap.Factor).Take(GapsShown))
                Console.WriteLine($"  {factor,6:0.0}  {name}");
        }
    }

    private sealed record Timing(BreadthWork Work, string Way, double Milliseconds);
}
