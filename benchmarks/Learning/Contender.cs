using System.Globalization;
using Cluster.Benchmarks.Measuring;
using Spectre.Console;

namespace Cluster.Benchmarks.Learning;

/// <summary>A program that trains a model, and its measurements.</summary>
/// <param name="Name">The name in the report.</param>
/// <param name="Train">Trains once, and returns the processor time and the score.</param>
internal sealed record Contender(string Name, Func<Task<(double Seconds, double Score)>> Train)
{
    private readonly List<(double Seconds, double Score)> _runs = [];

    /// <summary>The peak memory of the first training run, excluding the table, or null if it was not measured.</summary>
    public long? Bytes { get; set; }

    /// <summary>The median processor time.</summary>
    public double Seconds => Statistics.Median([.. _runs.Select(run => run.Seconds)]);

    /// <summary>Measures the contenders in turn and prints a table. The first one is Cluster.</summary>
    public static async Task CompareAsync(TrainingTask task, List<Contender> contenders, int runs)
    {
        for (var run = 0; run < runs; run++)
        {
            foreach (var contender in contenders)
                contender._runs.Add(await contender.Train());
        }

        var table = new Table()
            .Title(Markup.Escape($"{task.Name}, {Text("N0", task.Rows)} x {task.Columns}, {runs} alternating runs"))
            .AddColumns("contender", "processor s", "least", "most", "ratio", "score", "MB");
        foreach (var contender in contenders)
        {
            var seconds = contender._runs.ConvertAll(run => run.Seconds);
            table.AddRow(
                contender.Name, Text("G3", contender.Seconds), Text("G3", seconds.Min()), Text("G3", seconds.Max()),
                Text("F2", contender.Seconds / contenders[0].Seconds), Text("F4", contender._runs[^1].Score),
                Text("F0", contender.Bytes / 1e6));
        }

        AnsiConsole.Write(table);
    }

    private static string Text(string format, double? value) => value?.ToString(format, CultureInfo.InvariantCulture) ?? "";
}
