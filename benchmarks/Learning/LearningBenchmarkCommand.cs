using System.CommandLine;
using Cluster.Benchmarks.Measuring;

namespace Cluster.Benchmarks.Learning;

/// <summary>
/// Compares training with Python libraries and ML.NET. Measures processor time, which does not depend on other load on the machine.
/// </summary>
internal static class LearningBenchmarkCommand
{
    private const double WarmUpSeconds = 2;

    public static Command Create()
    {
        var runs = new Option<int>("--runs") { Description = "Measured runs of each contender.", DefaultValueFactory = _ => 5 };
        var scale = new Option<double>("--scale") { Description = "How many times as many rows as usual.", DefaultValueFactory = _ => 1 };
        var only = new Option<string[]>("--only") { Description = "A training, such as SVC. Can be repeated." };
        only.AcceptOnlyFromAmong([.. TrainingTask.All.Select(task => task.Name)]);
        var alone = new Option<bool>("--alone") { Description = "Measure Cluster without its peers." };
        var growth = new Option<bool>("--growth") { Description = "Also measure with a tenth of the rows." };
        var file = new Option<bool>("--from-file")
        {
            Description = "Least squares, or --only boosting, from a CSV file to the model: one and four silo processes beside Python.",
        };
        var predict = new Option<bool>("--predict") { Description = "Predictions from a CSV file to another, at two sizes." };
        var command = new Command("learning", "Trainings: Cluster beside the libraries in CLUSTER_PYTHON and ML.NET, in processor time.")
        {
            runs, scale, only, alone, growth, file, predict,
        };
        command.SetAction(async (arguments, cancellationToken) =>
        {
            if (arguments.GetValue(predict))
            {
                await FileScoring.RunAsync((int)(1_000_000 * arguments.GetValue(scale)), arguments.GetValue(runs), cancellationToken);
                return;
            }

            if (arguments.GetValue(file))
            {
                var task = Array.Find(TrainingTask.All, task => task is BoostingTask && arguments.GetValue(only)!.Contains(task.Name))
                    ?? TrainingTask.All[0];
                await FileTraining.RunAsync(
                    task with { Rows = (int)(task.Rows * arguments.GetValue(scale)) }, arguments.GetValue(runs), cancellationToken);
                return;
            }

            var names = arguments.GetValue(only) ?? [];
            foreach (var task in TrainingTask.All.Where(task => names.Length == 0 || names.Contains(task.Name)))
            {
                var small = arguments.GetValue(growth) ? await RunShareAsync(task, 0.1) : [];
                foreach (var (tenth, whole) in small.Zip(await RunShareAsync(task, 1)))
                    Console.WriteLine($"With ten times the rows, {whole.Name} takes {whole.Seconds / tenth.Seconds:F1} times as long.");
            }

            Task<List<Contender>> RunShareAsync(TrainingTask task, double share) => RunAsync(
                task with { Rows = (int)Math.Round(task.Rows * share * arguments.GetValue(scale)) },
                arguments.GetValue(runs),
                arguments.GetValue(alone),
                cancellationToken);
        });
        return command;
    }

    private static async Task<List<Contender>> RunAsync(TrainingTask task, int runs, bool alone, CancellationToken cancellationToken)
    {
        task.Make();
        var folder = Directory.CreateTempSubdirectory("cluster-benchmark-");
        List<PythonPeer> peers = [];
        try
        {
            List<Contender> contenders = [await WarmUpAsync("Cluster", task.Train)];
            if (!alone)
                task.Write(folder.FullName);
            foreach (var program in alone ? [] : task.Peers)
            {
                if (await PythonPeer.StartAsync(program, task, folder.FullName, cancellationToken) is not { } peer)
                    continue;
                peers.Add(peer);
                contenders.Add(new Contender(peer.Name, () => peer.TrainAsync(cancellationToken)));
                await MeasureMemoryAsync(contenders[^1], () => PeakMemory.Total([peer.ProcessId]));
            }
            if (!alone && task is EstimatorTask estimator && MlNet.Has(estimator))
                contenders.Add(await WarmUpAsync("ML.NET", new MlNet(estimator).Train));
            await Contender.CompareAsync(task, contenders, runs);
            return contenders;
        }
        finally
        {
            peers.ForEach(peer => peer.Dispose());
            folder.Delete(recursive: true);
        }
    }

    // JIT-compiled code is slow at first.
    private static async Task<Contender> WarmUpAsync(string name, Func<Func<double>> train)
    {
        var contender = new Contender(name, () => Task.FromResult(Measure(train)));
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        for (var spent = await MeasureMemoryAsync(contender, () => PeakMemory.Bytes(own: true)); spent < WarmUpSeconds;)
            spent += (await contender.Train()).Seconds;
        return contender;
    }

    // Trains once, and returns the processor time.
    private static async Task<double> MeasureMemoryAsync(Contender contender, Func<long> peak)
    {
        PeakMemory.Begin();
        var withTable = peak();
        var (seconds, _) = await contender.Train();
        contender.Bytes = peak() - withTable;
        return seconds;
    }

    private static (double Seconds, double Score) Measure(Func<Func<double>> train)
    {
        GC.Collect();
        var started = Environment.CpuUsage.TotalTime;
        var score = train();
        return ((Environment.CpuUsage.TotalTime - started).TotalSeconds, score());
    }
}
