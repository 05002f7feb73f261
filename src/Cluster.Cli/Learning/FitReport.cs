using System.Globalization;
using Cluster.Learning;
using Cluster.Shared;
using Spectre.Console;
using static Cluster.Cli.Plural;
using TableColumn = Cluster.Learning.TableColumn;

namespace Cluster.Cli.Learning;

/// <summary>The data and results of a training.</summary>
/// <param name="All">The table as it was read.</param>
/// <param name="Table">The rows that have a target.</param>
/// <param name="Report">The training results.</param>
/// <param name="Score">The model's score on the held-out rows.</param>
internal sealed record Fitted(LearningTable All, LearningTable Table, ModelReport Report, ModelScore Score);

/// <summary>Prints a trained model's scores, confusion matrix and most important features.</summary>
internal static class FitReport
{
    /// <summary>More classes than this do not fit side by side.</summary>
    private const int MaxColumns = 12;

    private const int MaxFeatures = 15;
    private const int NameWidth = 40;

    public static void Write(Terminal terminal, Fitted fitted)
    {
        var (report, score) = (fitted.Report, fitted.Score);
        var isClassifier = report.Classes.Count > 0;
        terminal.Output.WriteLine(isClassifier
            ? $"accuracy {Number(score.Score)} on {Count(score.Rows, "row")} held out"
            : $"R² {Number(score.Score)} on {Count(score.Rows, "row")} held out; mean error {Number(score.MeanAbsoluteError ?? 0)}");
        var loss = score.LogLoss is { } value ? $"log loss {Number(value)}" : "no probabilities";
        if (score is { RocAuc: { } area, AveragePrecision: { } precision })
        {
            var ofClass = report.Classes is [_, var positive] ? $" for {Short(positive)}" : "";
            terminal.Output.WriteLine($"ROC AUC {Number(area)}; average precision {Number(precision)}{ofClass}; {loss}");
        }
        else if (score.LogLoss is not null)
        {
            terminal.Output.WriteLine($"{loss}; no ROC AUC, which needs rows of two classes and at most 20 million probabilities");
        }

        terminal.Output.WriteLine($"baseline: {ModelMetric.Baseline(score)}");
        WriteTraining(terminal, fitted.All, fitted.Table, report);

        if (isClassifier)
        {
            terminal.Output.WriteLine();
            terminal.OutputConsole().Write(Classes(score));
        }

        if (Features(report) is { } features)
        {
            terminal.Output.WriteLine();
            terminal.OutputConsole().Write(features);
            if (report.Features.Count > MaxFeatures)
                terminal.Output.WriteLine($"and {report.Features.Count - MaxFeatures} more; --json has all");
        }
    }

    /// <summary>Describes the training data.</summary>
    public static void WriteTraining(Terminal terminal, LearningTable all, LearningTable table, ModelReport report)
    {
        if (report.PCA is { ExplainedVarianceRatio: var shares })
            terminal.Output.WriteLine($"{Count(shares.Count, "principal component")}; share of variance {Number(shares.Sum())}");

        terminal.Output.WriteLine($"trained on {Count(report.Rows, "row")} in {Count(report.Rounds, "round")}");
        if (report.Iterations is { } iterations)
            terminal.Output.WriteLine(Count(iterations, "iteration") + (report.ValidationScores.Count > 0 ? " with early stopping" : ""));

        if (Preparation(all, table, report) is { Length: > 0 } preparation)
            terminal.Output.WriteLine(preparation);
    }

    /// <summary>Summarizes the preprocessing in one line.</summary>
    private static string Preparation(LearningTable all, LearningTable table, ModelReport report)
    {
        var features = table.Schema.Columns.Where(column => column.Name != report.Target).ToList();
        var weights = features.FindAll(column => column.Name == report.SampleWeight);
        features.RemoveAll(weights.Contains);
        var used = features.FindAll(column =>
            column.Kind is ColumnKind.Number or ColumnKind.Category or ColumnKind.Text && !column.IsFreeText);
        var texts = features.FindAll(column => column.IsFreeText);
        var terms = report.Features.Count(name => texts.Exists(text => name.StartsWith($"{text.Name}=", StringComparison.Ordinal)));
        used.RemoveAll(column => report.EmptyColumns.Contains(column.Name));
        var changed = report.Iterations is not null && used.TrueForAll(column => report.Features.Contains(column.Name)) ? [] : used;
        var encoded = report.PCA?.Features ?? report.Features;
        var gaps = changed.Where(column => column.Missing > 0).ToLookup(column => encoded.Contains($"{column.Name}=(missing)"));
        return string.Join("; ", new[]
        {
            Part("missing values filled", gaps[false]),
            Part("missing is a category", gaps[true]),
            Part("one column for each category", changed.Where(column => column.Kind == ColumnKind.Category)),
            Part(terms > 0 ? $"TF-IDF of {Count(terms, "term")}" : "TF-IDF", texts),
            Part("weights", weights),
            Part("not used", features.Except(used).Except(texts)),
            all.Rows > table.Rows
                ? $"{Count(all.Rows - table.Rows, "row")} without {Short(report.Target)} left out"
                : "",
        }.Where(part => part.Length > 0));

        static string Part(string what, IEnumerable<TableColumn> columns) =>
            columns.Select(column => column.Name.Length > 0 ? Short(column.Name) : "row names").ToList() is { Count: > 0 } names
                ? $"{what}: {string.Join(", ", names)}"
                : "";
    }

    /// <summary>The scores of each class, next to its row of the confusion matrix.</summary>
    private static Table Classes(ModelScore score)
    {
        var table = PlainTable.Create("CLASS");
        foreach (var name in new[] { "ROWS", "PRECISION", "RECALL", "F1" })
            table.AddColumn(PlainTable.Column(name, right: true));

        var hasMatrix = score.Classes.Count <= MaxColumns;
        foreach (var predicted in hasMatrix ? score.Classes : [])
            table.AddColumn(PlainTable.Column($"→ {Short(predicted.Name)}", right: true));

        foreach (var (one, predicted) in score.Classes.Zip(score.ConfusionMatrix))
        {
            table.AddTexts(
            [
                Short(one.Name), Whole(one.Rows), Number(one.Precision), Number(one.Recall), Number(one.F1),
                .. hasMatrix ? predicted.Select(Whole) : [],
            ]);
        }

        return table;
    }

    /// <summary>The most important features, or null if the model has none to show.</summary>
    private static Table? Features(ModelReport report)
    {
        var functions = report.FeatureImportances.Count > 0 ? [report.FeatureImportances] : report.Coefficients;
        if (functions.Count is 0 or > MaxColumns)
            return null;

        var table = PlainTable.Create("FEATURE");
        foreach (var name in report.FeatureImportances.Count > 0 ? ["IMPORTANCE"] : functions.Count == 1 ? ["COEFFICIENT"] : report.Classes)
            table.AddColumn(PlainTable.Column(Short(name), right: true));

        foreach (var feature in Enumerable.Range(0, report.Features.Count)
            .OrderByDescending(feature => functions.Max(function => Math.Abs(function[feature]))).Take(MaxFeatures))
        {
            table.AddTexts([Short(report.Features[feature]), .. functions.Select(function => Number(function[feature]))]);
        }

        if (report.Intercepts.Count > 0)
            table.AddTexts(["(intercept)", .. report.Intercepts.Select(Number)]);

        return table;
    }

    public static string Short(string name) => KeyText.Display(name, NameWidth);

    public static string Whole(long number) => number.ToString("N0", CultureInfo.InvariantCulture);

    public static string Number(double number) => ModelMetric.Number(number);
}
