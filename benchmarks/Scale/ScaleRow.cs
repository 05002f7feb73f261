using Cluster.Benchmarks.Measuring;
using Cluster.Benchmarks.Results;

namespace Cluster.Benchmarks.Scale;

/// <summary>The measured runs of one row on one cluster.</summary>
internal sealed record ScalePoint(int Silos, List<ScaleCost> Runs)
{
    public double Busiest => Statistics.Median(Runs.Select(run => run.Silos.Max()));
}

/// <summary>One workload's results on all clusters, smallest cluster first.</summary>
internal sealed record ScaleRow(string Name, string Title, ScalePoint[] Points)
{
    public double Gain(ScalePoint point) => Points[0].Busiest / point.Busiest;

    /// <summary>Times are for a whole run, and counts for one operation or job. Counting syncs needs perf, as root.</summary>
    public void AddFigures()
    {
        foreach (var point in Points)
        {
            Figures.Add(Title, $"{point.Silos} {(point.Silos == 1 ? "silo" : "silos")}",
                ("busiest silo", "s", point.Runs.Select(run => run.Silos.Max())),
                ("gain", "", [Gain(point)]),
                ("all silos", "s", point.Runs.Select(run => run.Silos.Sum())),
                ("client", "s", point.Runs.Select(run => run.Client)),
                ("messages", "", point.Runs.Select(run => run.Messages)),
                ("bytes", "", point.Runs.Select(run => run.Bytes)),
                ("syncs", "", point.Runs.Select(run => run.Syncs).OfType<double>()),
                ("time", "s", point.Runs.Select(run => run.Elapsed)));
        }
    }
}
