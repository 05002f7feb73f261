namespace Cluster.Benchmarks.Results;

/// <summary>Prints and collects what the running benchmark measures.</summary>
internal static class Figures
{
    private const int StoredDigits = 4;

    private static readonly List<Figure> Collected = [];

    public static IReadOnlyList<Figure> All => Collected;

    /// <summary>Adds a contender's measures. One without runs is left out.</summary>
    public static void Add(string workload, string contender, params (string Measure, string Unit, IEnumerable<double> Runs)[] measures)
    {
        var figures = measures
            .Select(one => new Figure(workload, contender, one.Measure, one.Unit, [.. one.Runs.Select(Store)]))
            .Where(figure => figure.Runs.Length > 0)
            .ToList();
        if (Collected.LastOrDefault()?.Workload != workload)
            Console.WriteLine(workload);

        var (first, others) = (figures[0], figures.Skip(1).Select(figure => $", {figure.Measure} {figure.WithUnit()}"));
        var range = first.Runs.Length > 1 ? $" ({Figure.Format(first.Runs.Min())} to {Figure.Format(first.Runs.Max())})" : "";
        Console.WriteLine($"  {contender}: {first.Measure} {first.WithUnit()}{range}{string.Concat(others)}");
        Collected.AddRange(figures);
    }

    private static double Store(double value) => Figure.Round(value, StoredDigits);
}
