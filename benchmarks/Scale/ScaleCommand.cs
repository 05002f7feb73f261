using System.CommandLine;
using Cluster.Benchmarks.Results;
using Cluster.TestKit.Silos;

namespace Cluster.Benchmarks.Scale;

/// <summary>
/// The same work on clusters of several sizes. With a machine for each silo, work takes at least as long as the busiest silo's processor
/// time. The gain is that time in the smallest cluster over that time in a larger one.
/// </summary>
internal sealed class ScaleCommand(ParseResult arguments, CancellationToken cancellationToken)
{
    private static readonly Option<string[]> Only = new Option<string[]>("--only")
    {
        Description = "The rows to measure. Default: all.",
        AllowMultipleArgumentsPerToken = true,
    }.AcceptOnlyFromAmong([.. CoordinationWork.Rows, .. DataWork.Rows]);

    private static readonly Option<int[]> Silos = new("--silos")
    {
        Description = "The sizes of the clusters. Default: 3 9 for locks, writes, reads and transfers, and 1 6 for the other rows.",
        AllowMultipleArgumentsPerToken = true,
    };

    private static readonly Option<double> Size = new("--size") { Description = "A factor for all work.", DefaultValueFactory = _ => 1 };
    private static readonly Option<int> Runs = new("--runs") { Description = "Measured runs.", DefaultValueFactory = _ => 5 };
    private static readonly Option<int> WarmUps = new("--warm-ups") { Description = "Runs before those.", DefaultValueFactory = _ => 3 };
    private static readonly Option<string?> Inputs = new("--inputs") { Description = "A folder that keeps the generated files." };
    private static readonly Option<string?> Node = new("--node") { Description = "Another silo program. Transfers need Cluster.Bank.dll." };
    private static readonly Option<string?> Plot = new("--plot") { Description = "Draw gain against silos into this SVG file." };
    private static readonly Option<bool> DefaultSplits = new("--default-splits") { Description = "Do not split small work more finely." };

    private readonly List<ScaleRow> _rows = [];
    private readonly double _size = arguments.GetValue(Size);

    private double SplitFactor => arguments.GetValue(DefaultSplits) ? 1 : Math.Min(1, _size);

    public static Command Create()
    {
        var command = new Command("scale", "What more silos gain: the busiest silo's processor time for the same work. Needs Linux and ss.")
        {
            Only, Silos, Size, Runs, WarmUps, Inputs, Node, Plot, DefaultSplits,
        };
        command.SetAction((arguments, cancellationToken) => new ScaleCommand(arguments, cancellationToken).RunAsync());
        return command;
    }

    private async Task<int> RunAsync()
    {
        if (_size <= 0 || arguments.GetValue(Runs) < 1 || arguments.GetValue(WarmUps) < 0 || arguments.GetValue(Silos)!.Any(n => n < 1))
        {
            await Console.Error.WriteLineAsync("--size, --runs and --silos must be positive, and --warm-ups must not be negative.");
            return 2;
        }

        using var temporary = new TemporaryFolder();
        var data = new DataWork(Path.GetFullPath(arguments.GetValue(Inputs) ?? temporary.Path), _size);
        await RunAsync(CoordinationWork.Rows, row => CoordinationWork.Create(row, _size), [3, 9]);
        await RunAsync(DataWork.Rows, data.Create, [1, 6]);
        if (arguments.GetValue(Plot) is { } plot)
            await File.WriteAllTextAsync(plot, GainPlot.Draw(_rows), cancellationToken);

        return 0;
    }

    private async Task RunAsync(string[] all, Func<string, ScaleWork> create, int[] defaultSizes)
    {
        string[] rows = arguments.GetValue(Only) is [_, ..] chosen ? [.. chosen.Intersect(all)] : all;
        if (rows is [])
            return;
        var works = Array.ConvertAll(rows, row => create(row));
        var program = arguments.GetValue(Node)
            ?? (rows.Contains("transfers") ? NodeAssembly.Of("tests", "Cluster.Bank") : NodeAssembly.Path);
        List<SiloProcesses> started = [];
        try
        {
            List<ScaleCluster> clusters = [];
            foreach (var size in (arguments.GetValue(Silos) is [_, ..] sizes ? sizes : defaultSizes).Distinct().Order())
            {
                started.Add(await SiloProcesses.StartAsync(program, size, cancellationToken, Settings()));
                clusters.Add(await ScaleCluster.ConnectAsync(started[^1], cancellationToken));
                Console.WriteLine($"processes of {size}: {string.Join(',', clusters[^1].Processes)}");
            }

            foreach (var (row, work) in rows.Zip(works))
                _rows.Add(await CompareAsync(row, work, clusters).WaitAsync(cancellationToken));
        }
        finally
        {
            await Task.WhenAll(started.Select(silos => silos.DisposeAsync().AsTask()));
        }
    }

    /// <summary>Splits work as on several machines, and disables file caching for queries. Environment variables override this.</summary>
    private Dictionary<string, string> Settings() => new Dictionary<string, string>
    {
        ["Cluster__Sql__SplitBytes"] = $"{(long)((64 << 20) * SplitFactor)}",
        ["Cluster__Learning__SplitBytes"] = $"{(long)((4 << 20) * SplitFactor)}",
        ["Cluster__Sql__CopyBytes"] = "0",

        // An upload of this program would include the libraries of all peers.
        ["Cluster__Data__AllowUploads"] = "false",
        ["Logging__LogLevel__Default"] = "Warning",
    }.Where(setting => Environment.GetEnvironmentVariable(setting.Key) is null).ToDictionary();

    private async Task<ScaleRow> CompareAsync(string row, ScaleWork work, List<ScaleCluster> clusters)
    {
        // One at a time: the cold silos of several clusters can starve each other until a write times out.
        foreach (var cluster in clusters)
            await work.Prepare(cluster.Run(0, cancellationToken));
        ScalePoint[] points = [.. clusters.Select(cluster => new ScalePoint(cluster.Processes.Length, []))];
        var warmUps = arguments.GetValue(WarmUps);
        for (var run = 1; run <= warmUps + arguments.GetValue(Runs); run++)
        {
            string? expected = null;
            foreach (var (cluster, point) in clusters.Zip(points))
            {
                var (cost, result) = await cluster.MeasureAsync(work, run, cancellationToken);
                if (result != (expected ??= result))
                    throw new InvalidOperationException($"{row}: {result} on {point.Silos} silos, but {expected} on {points[0].Silos}.");
                if (run > warmUps)
                    point.Runs.Add(cost);
                Console.WriteLine($"{row} on {point.Silos}, {(run > warmUps ? $"run {run - warmUps}" : $"warm-up {run}")}: "
                    + $"silos {string.Join(' ', cost.Silos.Select(seconds => $"{seconds:F2}"))}, client {cost.Client:F2}, "
                    + $"elapsed {cost.Elapsed:F2} s, {Figure.Format(cost.Messages)} messages");
            }
        }

        var measured = new ScaleRow(row, work.Title, points);
        measured.AddFigures();
        return measured;
    }
}
