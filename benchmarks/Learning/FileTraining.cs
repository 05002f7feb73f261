using System.Diagnostics;
using System.Globalization;
using Cluster.Learning;
using Cluster.TestKit.Silos;

namespace Cluster.Benchmarks.Learning;

/// <summary>Measures the silos' processor time for training a model from a CSV file.</summary>
internal static class FileTraining
{
    /// <summary>Each silo needs its own JIT warm-up, and any silo may be the driver of a run.</summary>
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
        task.Write(one.Folder);
        Estimator estimator = task is BoostingTask
            ? new HistGradientBoostingClassifier { EarlyStopping = false, RandomState = 1 }
            : new LinearRegression();
        var program = task.Peers[^1] with
        {
            Setup = $"{task.Peers[^1].Setup}; import pandas",
            Fit = task.Peers[^1].Fit.Replace(
                "(x, y)", "((read := pandas.read_csv('table.csv').to_numpy())[:, :-1], read[:, -1])", StringComparison.Ordinal),
            Score = "model.score(x, y)",
        };
        using var peer = await PythonPeer.StartAsync(program, task, one.Folder, cancellationToken);
        var (ofOne, ofFour) = (await one.ConnectAsync(cancellationToken), await four.ConnectAsync(cancellationToken));

        List<Contender> contenders =
            [new("Cluster", () => TrainAsync(one, ofOne)), new("Cluster, 4 silos", () => TrainAsync(four, ofFour))];
        if (peer is not null)
            contenders.Add(new($"pandas, {peer.Name}", () => peer.TrainAsync(cancellationToken)));
        for (var run = 0; run < Math.Min(WarmUps, runs); run++)
        {
            foreach (var contender in contenders)
                await contender.Train();
        }
        await Contender.CompareAsync(task, contenders, runs);

        async Task<(double, double)> TrainAsync(SiloProcesses silos, ClusterClient cluster)
        {
            // Touch the file, because silos cache the rows of an unchanged one.
            File.SetLastWriteTimeUtc(file, DateTime.UtcNow);
            var before = SecondsOf(silos);
            var table = await cluster.Learning.ReadAsync(file, cancellationToken: cancellationToken);
            var model = await estimator.FitAsync(table, "y", cancellationToken: cancellationToken);
            return (SecondsOf(silos) - before, (await model.ScoreAsync(table, cancellationToken: cancellationToken)).Score);
        }
    }

    public static double SecondsOf(SiloProcesses silos) => silos.Silos.Sum(silo =>
    {
        using var process = Process.GetProcessById(silo.Id);
        return process.TotalProcessorTime.TotalSeconds;
    });
}
