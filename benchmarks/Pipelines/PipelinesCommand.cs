using System.CommandLine;
using System.Globalization;
using Cluster.Benchmarks.Measuring;
using Cluster.Benchmarks.WordCount;
using Cluster.TestKit.Silos;

namespace Cluster.Benchmarks.Pipelines;

/// <summary>The most frequent words of a large file: as a job, as pipelines, and by LINQ and DuckDB.</summary>
internal static class PipelinesCommand
{
    public static Command Create()
    {
        var megabytes = new Option<int>("--mb") { Description = "Size of the file, in MB.", DefaultValueFactory = _ => 200 };
        var runs = new Option<int>("--runs") { Description = "Measured runs of each contender.", DefaultValueFactory = _ => 5 };
        var silos = new Option<int>("--silos") { Description = "Silo processes.", DefaultValueFactory = _ => 2 };
        var alone = new Option<bool>("--alone") { Description = "Measure Cluster without its peers." };
        var command =
            new Command("pipelines", "The word count as a pipeline beside the job, LINQ and DuckDB.") { megabytes, runs, silos, alone };
        command.SetAction((arguments, cancellationToken) =>
            RunAsync(
                arguments.GetValue(megabytes) * 1_000_000L, arguments.GetValue(runs), arguments.GetValue(silos), arguments.GetValue(alone),
                cancellationToken));
        return command;
    }

    private static async Task RunAsync(long bytes, int runs, int siloCount, bool alone, CancellationToken cancellationToken)
    {
        var folder = Directory.CreateTempSubdirectory("cluster-benchmark-");
        try
        {
            var input = Path.Combine(folder.FullName, "input.txt");
            Corpus.Write(input, bytes);

            // The silos share this machine, so divide its cores among them.
            var settings = new Dictionary<string, string>
            {
                ["Cluster__Data__Workers"] = Math.Max(1, Environment.ProcessorCount / siloCount).ToString(CultureInfo.InvariantCulture),
            };
            await using var silos = await SiloProcesses.StartAsync(NodeAssembly.Path, siloCount, cancellationToken, settings);
            var own = typeof(WordPipelines).Assembly.Location;
            File.Copy(own, Path.Combine(silos.JobAssemblies, Path.GetFileName(own)));
            var data = (await silos.ConnectAsync(cancellationToken)).Data;
            await Comparison.RunAsync(
                $"{new FileInfo(input).Length / 1e6:F0} MB of text",
                [
                    TopWordsContender.Job(data, input),
                    TopWordsContender.Pipeline("Cluster, Words()", WordPipelines.Recognised(data, input)),
                    TopWordsContender.Pipeline("Cluster, over bytes", WordPipelines.CalledWithBytes(data, input)),
                    TopWordsContender.Pipeline("Cluster, over strings", WordPipelines.Called(data, input)),
                    .. alone ? [] : new[] { TopWordsContender.Linq(input), TopWordsContender.DuckDb(input) },
                ],
                runs,
                cancellationToken);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }
}
