using Cluster.Benchmarks.Measuring;
using Cluster.Benchmarks.Results;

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

    /// <summary>Measures the contenders in turn.</summary>
    public static async Task CompareAsync(TrainingTask task, List<Contender> contenders, int runs)
    {
        for (var run = 0; run < runs; run++)
        {
            foreach (var contender in contenders)
                contender._runs.Add(await contender.Train());
        }

        foreach (var contender in contenders)
        {
            Figures.Add($"{task.Name}, {task.Rows:N0}{(task.Columns > 0 ? $"×{task.Columns}" : "")}", contender.Name,
                ("processor", "s", contender._runs.Select(run => run.Seconds)),
                ("score", "", [contender._runs[^1].Score]),
                ("memory", "MB", contender.Bytes is { } bytes ? [bytes / 1e6] : []));
        }
    }
}
