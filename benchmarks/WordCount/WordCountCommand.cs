using System.CommandLine;
using Cluster.Benchmarks.Measuring;
using Cluster.TestKit.Silos;

namespace Cluster.Benchmarks.WordCount;

/// <summary>Word count of one large file: Cluster on silo processes, a plain C# loop, DuckDB.</summary>
internal static class WordCountCommand
{
    public static Command Create()
    {
        var megabytes = new Option<int>("--mb") { Description = "Size of the file, in MB.", DefaultValueFactory = _ => 200 };
        var runs = new Option<int>("--runs") { Description = "Measured runs of each contender.", DefaultValueFactory = _ => 5 };
        var silos = new Option<int>("--silos") { Description = "Silo processes.", DefaultValueFactory = _ => 2 };
        var splitBytes = new Option<long>("--split") { Description = "Bytes of a map split.", DefaultValueFactory = _ => 64 << 20 };
        var different = new Option<bool>("--different") { Description = "Words that are nearly all different, in place of texts." };
        var alone = new Option<bool>("--alone") { Description = "Measure Cluster without its peers." };
        var command = new Command("wordcount", "Word count of one large file over silo processes, beside a C# loop and DuckDB.")
        {
            megabytes, runs, silos, splitBytes, different, alone,
        };
        command.SetAction((arguments, cancellationToken) => RunAsync(
            arguments.GetValue(megabytes) * 1_000_000L,
            arguments.GetValue(runs),
            arguments.GetValue(silos),
            arguments.GetValue(splitBytes),
            arguments.GetValue(different),
            arguments.GetValue(alone),
            cancellationToken));
        return command;
    }

    private static async Task RunAsync(
        long bytes, int runs, int siloCount, long splitBytes, bool different, bool alone, CancellationToken cancellationToken)
    {
        var folder = Directory.CreateTempSubdirectory("cluster-benchmark-");
        try
        {
            var input = Path.Combine(folder.FullName, "input.txt");
            if (different)
                Corpus.WriteDifferent(input, bytes);
            else
                Corpus.Write(input, bytes);

            // The silos share this machine, so divide its cores among them.
            var workers = Math.Max(1, Environment.ProcessorCount / siloCount);
            var settings = new Dictionary<string, string> { ["Cluster__Data__Workers"] = workers.ToString() };
            await using var silos = await SiloProcesses.StartAsync(NodeAssembly.Path, siloCount, cancellationToken, settings);
            var cluster = await silos.ConnectAsync(cancellationToken);
            var own = new ClusterContender(cluster, input, splitBytes);
            List<IContender> contenders = [own];
            if (!alone)
            {
                // The loop takes minutes for words that are all different.
                contenders.AddRange(different ? [] : [new LoopContender(input)]);
                contenders.Add(new DuckDbContender(input));
            }

            var title = $"{new FileInfo(input).Length / 1e6:F0} MB of {(different ? "different words" : "text")}";
            await Comparison.RunAsync(title, contenders, runs, cancellationToken);
            Console.WriteLine($"The last run of Cluster, in seconds after its acceptance: {own.Course()}");
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }
}
