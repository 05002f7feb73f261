using System.Globalization;
using System.Runtime.InteropServices;
using System.Text.Json;
using Spectre.Console;

namespace Cluster.Benchmarks.Measuring;

/// <summary>Prints a comparison as a table and writes it as JSON. A ratio is a contender's time divided by the first contender's.</summary>
internal static class Report
{
    private static readonly JsonSerializerOptions Indented = new(JsonSerializerDefaults.Web) { WriteIndented = true };

    public static void Print(string title, IReadOnlyList<Measurement> measurements, long bytes)
    {
        var table = new Table().Title(Markup.Escape(title))
            .AddColumns("contender", "first s", "median s", "best s", "worst s", "MB/s", "ratio", "CPU s", "peak MB");
        foreach (var measurement in measurements)
        {
            table.AddRow(
                Markup.Escape(measurement.Name),
                Number("F3", measurement.Runs[0].Seconds),
                Number("F4", measurement.Median),
                Number("F3", measurement.Best),
                Number("F3", measurement.Worst),
                Number("F0", bytes / 1e6 / measurement.Median),
                Number("F2", measurement.Median / measurements[0].Median),
                Number("F3", measurement.Processor),
                Number("F0", measurement.Runs.Max(run => run.Bytes) / 1e6));
        }

        AnsiConsole.Profile.Width = Math.Max(AnsiConsole.Profile.Width, 120);
        AnsiConsole.Write(table);
    }

    public static async Task WriteAsync(
        string file, string title, IReadOnlyList<Measurement> measurements, long bytes, CancellationToken cancellationToken)
    {
        var report = new
        {
            title,
            bytes,
            machine = new
            {
                processors = Environment.ProcessorCount,
                architecture = RuntimeInformation.ProcessArchitecture.ToString(),
                system = RuntimeInformation.OSDescription,
                runtime = RuntimeInformation.FrameworkDescription,
            },
            contenders = measurements.Select(measurement => new
            {
                measurement.Name,
                measurement.Seconds,
                measurement.Median,
                megabytesPerSecond = bytes / 1e6 / measurement.Median,
                ratio = measurement.Median / measurements[0].Median,
            }),
        };
        await using var stream = File.Create(file);
        await JsonSerializer.SerializeAsync(stream, report, Indented, cancellationToken);
    }

    private static string Number(string format, double value) => value.ToString(format, CultureInfo.InvariantCulture);
}
