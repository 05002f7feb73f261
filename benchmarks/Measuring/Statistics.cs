namespace Cluster.Benchmarks.Measuring;

/// <summary>Summary statistics over runs.</summary>
internal static class Statistics
{
    /// <summary>Returns the median of a non-empty sequence. For an even count, this is the mean of the two middle values.</summary>
    public static double Median(IEnumerable<double> values)
    {
        var sorted = values.Order().ToList();
        return sorted.Count % 2 == 1 ? sorted[sorted.Count / 2] : (sorted[(sorted.Count / 2) - 1] + sorted[sorted.Count / 2]) / 2;
    }
}
