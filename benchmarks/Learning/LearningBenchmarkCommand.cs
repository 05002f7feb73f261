using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using Cluster.Benchmarks.Measuring;
using Spectre.Console;

namespace Cluster.Benchmarks.Learning;

/// <summary>
/// Trainings of Cluster beside scikit-learn and ML.NET: processor time, which does not depend on what else the machine does.
/// </summary>
internal static class LearningBenchmarkCommand
{
    private const double WarmUpSeconds = 4;

    public static Command Create()
    {
        var runs = new Option<int>("--runs") { Description = "Measured runs of each contender.", DefaultValueFactory = _ => 5 };
        var scale = new Option<double>("--scale") { Description = "How many times as many rows as usual.", DefaultValueFactory = _ => 1 };
        var only = new Option<string?>("--only") { Description = "One training, such as SVC." };
        only.AcceptOnlyFromAmong([.. TrainingTask.All.Select(task => task.Name)]);
        var alone = new Option<bool>("--alone") { Description = "Measure Cluster without its peers, and its memory." };
        var file = new Option<bool>("--from-file")
        {
            Description = "Least squares from a CSV file to the model: one and four silo processes beside pandas and scikit-learn.",
        };
        var command = new Command("learning", "Trainings: Cluster beside scikit-learn, if it is installed, and ML.NET, in processor time.")
        {
            runs, scale, only, alone, file,
        };
        command.SetAction(async (arguments, cancellationToken) =>
        {
            if (arguments.GetValue(file))
            {
                await FileTraining.RunAsync(
                    TrainingTask.All[0] with { Rows = (int)(TrainingTask.All[0].Rows * arguments.GetValue(scale)) },
                    arguments.GetValue(runs),
                    cancellationToken);
                return;
            }

            foreach (var task in TrainingTask.All.Where(task => arguments.GetValue(only) is not { } name || name == task.Name))
            {
                await RunAsync(
                    task with { Rows = (int)(task.Rows * arguments.GetValue(scale)) },
                    arguments.GetValue(runs),
                    arguments.GetValue(alone),
                    cancellationToken);
            }
        });
        return command;
    }

    private static async Task RunAsync(TrainingTask task, int runs, bool alone, CancellationToken cancellationToken)
    {
        task.Make();
        var folder = Directory.CreateTempSubdirectory("cluster-benchmark-");
        try
        {
            using var peer = alone ? null : await ScikitLearn.StartAsync(task, folder.FullName, null, cancellationToken);
            var contenders = new List<(string Name, Func<Task<(double Seconds, double Score)>> Train)>
            {
                ("Cluster", () => Task.FromResult(Measure(task.Train))),
            };
            if (peer is not null)
                contenders.Add(("scikit-learn", () => peer.TrainAsync(cancellationToken)));
            if (!alone && MlNet.Has(task))
            {
                var other = new MlNet(task);
                contenders.Add(("ML.NET", () => Task.FromResult(Measure(other.Train))));
            }

            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
            PeakMemory.Begin();
            var withTable = PeakMemory.Bytes(own: true);
            var results = contenders.ConvertAll(_ => new List<(double Seconds, double Score)>());
            // What is compiled while it runs is slow at first.
            foreach (var contender in contenders.Where(contender => contender.Name != "scikit-learn"))
            {
                for (var spent = 0.0; spent < WarmUpSeconds;)
                    spent += (await contender.Train()).Seconds;
            }

            for (var run = 0; run < runs; run++)
            {
                foreach (var (contender, result) in contenders.Zip(results))
                    result.Add(await contender.Train());
            }

            Print(task, [.. contenders.Select(contender => contender.Name)], results);
            if (alone)
                Console.WriteLine(
                    $"Training took up to {Text("F0", (PeakMemory.Bytes(own: true) - withTable) / 1e6)} MB of memory beside the table.");
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private static (double Seconds, double Score) Measure(Func<double> train)
    {
        GC.Collect();
        using var process = Process.GetCurrentProcess();
        var started = process.TotalProcessorTime;
        var score = train();
        process.Refresh();
        return ((process.TotalProcessorTime - started).TotalSeconds, score);
    }

    public static void Print(TrainingTask task, string[] names, List<List<(double Seconds, double Score)>> results)
    {
        var table = new Table()
            .Title(Markup.Escape(string.Create(
                CultureInfo.InvariantCulture, $"{task.Name}, {task.Rows:N0} x {task.Columns}, {results[0].Count} alternating runs")))
            .AddColumns("contender", "median processor s", "least", "most", "ratio", "score");
        var own = Statistics.Median([.. results[0].Select(run => run.Seconds)]);
        foreach (var (name, runs) in names.Zip(results))
        {
            var seconds = runs.ConvertAll(run => run.Seconds);
            table.AddRow(
                name, Text("F3", Statistics.Median(seconds)), Text("F3", seconds.Min()), Text("F3", seconds.Max()),
                Text("F2", Statistics.Median(seconds) / own), Text("F4", runs[^1].Score));
        }

        AnsiConsole.Write(table);
    }

    private static string Text(string format, double value) => value.ToString(format, CultureInfo.InvariantCulture);
}
