using System.Globalization;
using Cluster.Learning;

namespace Cluster.Shared;

/// <summary>One of <see cref="ModelScore.ToMetrics"/>, by which models can be ranked.</summary>
internal sealed record ModelMetric(string Name, string Title, bool IsOfClasses, bool IsLoss = false)
{
    public static readonly ModelMetric LogLoss = new("log-loss", "log loss", true, IsLoss: true);

    /// <summary>The first of each kind is its default. Unlike log loss, ROC AUC does not punish class weights.</summary>
    public static readonly ModelMetric[] All =
    [
        new("roc-auc", "ROC AUC", true),
        LogLoss,
        new("accuracy", "accuracy", true),
        new("balanced-accuracy", "balanced accuracy", true),
        new("average-precision", "average precision", true),
        new("r2", "R²", false),
        new("mae", "mean error", false, IsLoss: true),
        new("rmse", "RMSE", false, IsLoss: true),
    ];

    /// <exception cref="ArgumentException">The metric does not apply to the target.</exception>
    public static ModelMetric Find(string? name, bool isClass)
    {
        var suitable = Array.FindAll(All, metric => metric.IsOfClasses == isClass);
        return Array.Find(suitable, metric => name is null || metric.Name == name) ?? throw new ArgumentException(
            $"The model predicts {(isClass ? "classes" : "numbers")}, so it has no {name}. "
            + $"Use one of {string.Join(", ", suitable.Select(metric => metric.Name))}.");
    }

    /// <summary>The main scores in one line.</summary>
    public static string Summary(IReadOnlyDictionary<string, double> scores, int count = 3) => string.Join("; ", All
        .Where(metric => scores.ContainsKey(metric.Name)).Take(count).Select(metric => $"{metric.Title} {Number(scores[metric.Name])}")
        .Concat(scores.ExceptBy(All.Select(metric => metric.Name), one => one.Key).Select(one => $"{one.Key} {Number(one.Value)}")));

    /// <summary>The scores of the best constant prediction; null for clusters.</summary>
    public static string? Baseline(ModelScore score) => score.Classes.Count > 0
        ? $"accuracy {Number(score.BaselineScore!.Value)} by always predicting the most frequent class"
            + (score.LogLoss is null ? "" : $"; ROC AUC 0.5; log loss {Number(score.BaselineLogLoss!.Value)}")
        : score.BaselineScore is null ? null : "R² 0 by always predicting the mean";

    public static IEnumerable<string> Baselines(IEnumerable<VersionScore> versions) =>
        versions.Select(version => version.Score is { } score ? Baseline(score) : null).OfType<string>().Distinct();

    /// <summary>Each warning or error of a comparison once, with the versions that have it.</summary>
    public static IEnumerable<string> Warnings(IEnumerable<VersionScore> versions, LearningTable rows) => ModelChoice.FileWarnings(rows)
        .Concat(versions.SelectMany(one => one.Score?.Warnings ?? [one.Error!], (one, text) => (one.Version.Number, Text: text))
            .GroupBy(warning => warning.Text, warning => warning.Number)
            .Select(same => $"Version{(same.Count() > 1 ? "s" : "")} {string.Join(", ", same)}: {same.Key}"));

    public static string Number(double number) => number != 0 && Math.Abs(number) is < 1e-3 or >= 1e7
        ? number.ToString("0.###e+0", CultureInfo.InvariantCulture)
        : number.ToString("#,0.####", CultureInfo.InvariantCulture);

    /// <summary>The mean over the folds that have this score; null if none has.</summary>
    public double? MeanOf(IEnumerable<ModelScore> folds) =>
        folds.Average(fold => fold.ToMetrics().TryGetValue(Name, out var value) ? value : (double?)null);

    /// <summary>A number that is higher for a better model.</summary>
    public double? RankOf(ModelTrial trial) => MeanOf(trial.Folds) * (IsLoss ? -1 : 1);
}
