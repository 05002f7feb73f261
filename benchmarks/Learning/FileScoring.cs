using System.Globalization;
using Cluster.Benchmarks.Measuring;
using Cluster.Learning;
using Cluster.TestKit.Silos;

namespace Cluster.Benchmarks.Learning;

/// <summary>Measures batch prediction from one CSV file to another. The score is the mean probability of the second class.</summary>
internal static class FileScoring
{
    private const int TrainRows = 2000;
    private const int WarmUpRows = 600_000;

    public static async Task RunAsync(int rows, int runs, CancellationToken cancellationToken)
    {
        await using var silos = await SiloProcesses.StartAsync(NodeAssembly.Path, 1, cancellationToken);
        var own = typeof(Customer).Assembly.Location;
        File.Copy(own, Path.Combine(silos.JobAssemblies, Path.GetFileName(own)));
        var cluster = await silos.ConnectAsync(cancellationToken);
        var (input, output) = (Path.Combine(silos.Folder, "in.csv"), Path.Combine(silos.Folder, "out.csv"));
        var task = new EstimatorTask("logistic regression", TrainRows, 10);
        task.Make();
        task.Write(silos.Folder);
        var lines = Enumerable.Range(0, TrainRows).Select(row => string.Join(
            ',', task.Features.Append(task.Target).Select(column => column[row].ToString("0.#####", CultureInfo.InvariantCulture))))
            .ToList();
        await WriteAsync(TrainRows);
        var model = await new LogisticRegression().FitAsync((await ReadAsync()).Drop("id"), "y", null, cancellationToken);
        await cluster.Models.PublishAsync("churn", model, cancellationToken);
        var pipeline = cluster.Data.ReadCsv<Customer>(input).Predict("churn")
            .Select(made => new { made.Item.Id, made.Label, No = made.Scores[0], Yes = made.Scores[1] });
        var program = new PeerProgram(
            "scikit-learn",
            "import pandas as pd; from sklearn.linear_model import LogisticRegression; fitted = LogisticRegression().fit(x, y)",
            "(t := pd.read_csv('in.csv', dtype={'id': str}), p := fitted.predict_proba(t.iloc[:, 1:-1].to_numpy()), "
                + "t[['id']].assign(prediction=p.argmax(1), p0=p[:, 0], p1=p[:, 1]).to_csv('peer.csv', index=False))",
            "p[:, 1].mean()");
        using var peer = await PythonPeer.StartAsync(program, task, silos.Folder, cancellationToken);

        foreach (var count in new[] { rows / 10, rows })
        {
            await WriteAsync(count);
            List<Contender> contenders =
            [
                new("Cluster", () => MeasureAsync(PredictAsync)),
                new("Cluster, pipeline", () => MeasureAsync(() => pipeline.WriteCsvAsync(output, cancellationToken))),
            ];
            for (var done = count; done < WarmUpRows; done += count)
                await Task.WhenAll(contenders.Select(contender => contender.Train()));
            if (peer is not null)
                contenders.Add(new($"pandas, {peer.Name}", () => peer.TrainAsync(cancellationToken)));
            foreach (var (contender, process) in contenders.Zip([silos.Silos[0].Id, silos.Silos[0].Id, peer?.ProcessId ?? 0]))
            {
                PeakMemory.Begin();
                await contender.Train();
                contender.Bytes = PeakMemory.Total([process]);
            }
            await Contender.CompareAsync(task with { Name = "predictions to a file", Rows = count }, contenders, runs);
        }

        Task<LearningTable> ReadAsync() => cluster.Learning.ReadAsync(input, null, cancellationToken);

        Task WriteAsync(int count) => File.WriteAllLinesAsync(
            input,
            Enumerable.Range(0, count).Select(row => $"c{row:D9},{lines[row % TrainRows]}")
                .Prepend($"id,{string.Concat(task.Features.Select((_, i) => $"x{i},"))}y"),
            cancellationToken);

        async Task PredictAsync() =>
            await model.PredictToFileAsync(await ReadAsync(), output, new() { Keep = ["id"] }, null, cancellationToken);

        async Task<(double, double)> MeasureAsync(Func<Task> predict)
        {
            var before = FileTraining.SecondsOf(silos);
            await predict();
            return (
                FileTraining.SecondsOf(silos) - before,
                File.ReadLines(output).Skip(1).Average(line => double.Parse(line.Split(',')[^1], CultureInfo.InvariantCulture)));
        }
    }

    internal sealed record Customer(
        string Id, double X0, double X1, double X2, double X3, double X4, double X5, double X6, double X7, double X8, double X9);
}
