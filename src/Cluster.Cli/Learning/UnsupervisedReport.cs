using System.Globalization;
using Cluster.Learning;
using Spectre.Console;
using static Cluster.Cli.Learning.FitReport;
using static Cluster.Cli.Plural;

namespace Cluster.Cli.Learning;

/// <summary>Prints clusters or principal components, with a column for each and a row for each feature.</summary>
internal static class UnsupervisedReport
{
    private const int MaxColumns = 8;
    private const int MaxFeatures = 15;

    public static void Write(Terminal terminal, LearningTable table, ModelReport report)
    {
        if (report.KMeans is { } found)
        {
            var silhouette = found.Silhouette is { } value ? $"; silhouette {Number(value)}" : "";
            terminal.Output.WriteLine($"{Count(found.Sizes.Count, "cluster")}{silhouette}; inertia {Number(found.Inertia)}");
        }

        WriteTraining(terminal, table, table, report);
        terminal.Output.WriteLine();
        if (report.KMeans is { } clusters)
            Write(terminal, "CLUSTER", ["(rows)", .. clusters.Sizes.Select(Whole)], clusters.Features, clusters.ClusterCenters);
        else if (report.PCA is { } pca)
            Write(terminal, "COMPONENT", ["(variance share)", .. pca.ExplainedVarianceRatio.Select(Number)], pca.Features, pca.Components);
    }

    // Timestamps, for example, differ only in their last digits.
    private static string Distinguished(double number, double spread) => spread > 0 && Math.Abs(number) > 100 * spread
        ? number.ToString($"G{Math.Min(17, 4 + (int)Math.Log10(Math.Abs(number) / spread))}", CultureInfo.InvariantCulture)
        : Number(number);

    private static void Write(
        Terminal terminal, string title, string[] firstRow, IReadOnlyList<string> features, IReadOnlyList<IReadOnlyList<double>> vectors)
    {
        var console = terminal.OutputConsole();
        var shown = vectors.Take(MaxColumns).ToList();
        var table = PlainTable.Create(title);
        foreach (var (number, _) in shown.Index())
            table.AddColumn(PlainTable.Column(Whole(number), right: true));

        table.AddTexts(firstRow[..(shown.Count + 1)]);
        foreach (var feature in Enumerable.Range(0, features.Count).OrderByDescending(Spread).Take(MaxFeatures).Order())
            table.AddTexts([Short(features[feature]), .. shown.Select(vector => Distinguished(vector[feature], Spread(feature)))]);

        console.Write(table);
        if (vectors.Count > shown.Count || features.Count > MaxFeatures)
            terminal.Output.WriteLine($"--json has all {Whole(vectors.Count)}, with all {Count(features.Count, "feature")}");

        double Spread(int feature) =>
            shown is [var only] ? Math.Abs(only[feature]) : shown.Max(vector => vector[feature]) - shown.Min(vector => vector[feature]);
    }
}
