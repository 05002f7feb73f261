using System.Diagnostics;
using System.Globalization;
using Cluster.Learning;
using Cluster.TestKit.Silos;

namespace Cluster.Benchmarks.Learning;

/// <summary>From a CSV file to a model, in processor time of the silos.</summary>
internal static class FileTraining
{
    /// <summary>Each silo compiles its own code, and any of them may drive a training.</summary>
    private const int WarmUps = 3;

    public static async Task RunAsync(TrainingTask task, int runs, CancellationToken cancellationToken)
    {
        task.Make();
        await using var one = await SiloProcesses.StartAsync(NodeAssembly.Path, 1, cancellationToken);
        await using var four = await SiloProcesses.StartAsync(NodeAssembly.Path, 4, cancellationToken);
        var file = Path.Combine(one.Folder, "table.csv");
        var rows = Enumerable.Range(0, task.Rows).Select(row =>
            string.Join(',', task.Features.Append(task.Target).Select(column => column[row].ToString("F5", CultureInfo.InvariantCulture))));
        await File.WriteAllLinesAsync(file, rows.Prepend(string.Concat(task.Features.Select((_, i) => $"x{i},")) + "y"), cancellationToken);
        using var peer = await ScikitLearn.StartAsync(task, one.Folder, file, cancellationToken);
        var (ofOne, ofFour) = (await one.ConnectAsync(cancellationToken), await four.ConnectAsync(cancellationToken));

        List<(string Name, Func<Task<(double, double)>> Train)> contenders =
            [("Cluster, 1 silo", () => TrainAsync(one, ofOne)), ("Cluster, 4 silos", () => TrainAsync(four, ofFour))];
        if (peer is not null)
            contenders.Add(("pandas, scikit-learn", () => peer.TrainAsync(cancellationToken)));
        var results = contenders.ConvertAll(_ => new List<(double Seconds, double Score)>());
        for (var run = 0; run < WarmUps + runs; run++)
        {
            foreach (var (contender, result) in contenders.Zip(results))
                result.Add(await contender.Train());
        }

        LearningBenchmarkCommand.Print(
            task, [.. contenders.Select(contender => contender.Name)], results.ConvertAll(result => result[WarmUps..]));

        async Task<(double, double)> TrainAsync(SiloProcesses silos, ClusterClient cluster)
        {
            // Silos keep the rows of a file that has not changed.
            File.SetLastWriteTimeUtc(file, DateTime.UtcNow);
            var before = SecondsOf(silos);
            var table = await cluster.Learning.ReadAsync(file, cancellationToken: cancellationToken);
            var model = await new LinearRegression().FitAsync(table, "y", cancellationToken: cancellationToken);
            return (SecondsOf(silos) - before, (await model.ScoreAsync(table, cancellationToken: cancellationToken)).Score);
        }
    }

    private static double SecondsOf(SiloProcesses silos) => silos.Silos.Sum(silo =>
    {
        using var process = Process.GetProcessById(silo.Id);
        return process.TotalProcessorTime.TotalSeconds;
    });
}
