using System.Text.Json;
using Cluster.Benchmarks.Measuring;

namespace Cluster.Benchmarks.Scale;

/// <summary>The measured runs of one row on one cluster.</summary>
internal sealed record ScalePoint(int Silos, List<ScaleCost> Runs)
{
    public double Busiest => Median(run => run.Silos.Max());

    public double Total => Median(run => run.Silos.Sum());

    public double Median(Func<ScaleCost, double> figure) => Statistics.Median(Runs.Select(figure));
}

/// <summary>One workload's results on all clusters, smallest cluster first.</summary>
internal sealed record ScaleRow(string Name, string Title, ScalePoint[] Points)
{
    public double Gain(ScalePoint point) => Points[0].Busiest / point.Busiest;
}

/// <summary>The medians as a Markdown table, and all runs as JSON. The JSON file keeps the rows that are not measured again.</summary>
internal sealed class ScaleReport(string? json, string? plot)
{
    private static readonly JsonSerializerOptions Indented = new(JsonSerializerDefaults.Web) { WriteIndented = true };

    private readonly List<ScaleRow> _rows =
        File.Exists(json) ? JsonSerializer.Deserialize<List<ScaleRow>>(File.ReadAllText(json), Indented)! : [];

    public void Add(ScaleRow row)
    {
        _rows.RemoveAll(earlier => earlier.Name == row.Name);
        _rows.Add(row);
        if (json is not null)
            File.WriteAllText(json, JsonSerializer.Serialize(_rows, Indented));
        if (plot is not null)
            File.WriteAllText(plot, GainPlot.Draw(_rows));
    }

    public void Print()
    {
        Console.WriteLine("\nProcessor seconds of a run; counts for one operation or job. Counting syncs needs perf, as root.\n");
        Console.WriteLine("| work | silos | gain | busiest silo | all silos | client | messages | bytes | syncs | elapsed |");
        Console.WriteLine("| --- | --- | --- | --- | --- | --- | --- | --- | --- | --- |");
        foreach (var (row, point) in _rows.SelectMany(row => row.Points, (row, point) => (row, point)))
        {
            var syncs = point.Runs.Select(run => run.Syncs).OfType<double>().ToList();
            Console.WriteLine(
                $"| {(point == row.Points[0] ? row.Title : "")} | {point.Silos} | {row.Gain(point):F2} | {point.Busiest:F2} "
                + $"| {point.Total:F2} | {point.Median(run => run.Client):F2} | {Count(point.Median(run => run.Messages))} "
                + $"| {Count(point.Median(run => run.Bytes))} | {Count(syncs is [] ? null : Statistics.Median(syncs))} "
                + $"| {point.Median(run => run.Elapsed):F3} |");
        }
    }

    public static string Count(double? count) => count >= 100 ? $"{count:N0}" : $"{count:0.###}";
}
