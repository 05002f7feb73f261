using Cluster.Learning;

namespace Cluster.Cli.Learning;

/// <summary>What <c>learning fit --json</c> writes.</summary>
/// <param name="Model">The kind of model, as <c>--model</c> names it.</param>
/// <param name="Target">The predicted column.</param>
/// <param name="Score">The share of right predictions on the rows held out, or R² where numbers are predicted.</param>
/// <param name="TrainRows">How many rows were learned from.</param>
/// <param name="TestRows">How many rows were held out.</param>
/// <param name="Rounds">How many passes over the table the training took.</param>
/// <param name="MeanSquaredError">The mean of the squared errors; null for classes.</param>
/// <param name="MeanAbsoluteError">The mean of the errors' magnitudes; null for classes.</param>
/// <param name="RocAuc">See <see cref="ModelScore.RocAuc"/>.</param>
/// <param name="AveragePrecision">See <see cref="ModelScore.AveragePrecision"/>.</param>
/// <param name="LogLoss">See <see cref="ModelScore.LogLoss"/>.</param>
/// <param name="Curves">See <see cref="ModelScore.Curves"/>.</param>
/// <param name="Classes">The scores of each class; empty for numbers.</param>
/// <param name="ConfusionMatrix">For each true class, how many rows were predicted as each class.</param>
/// <param name="Features">The names of the features after all preparation.</param>
/// <param name="Coefficients">Those of a linear model by function and feature; else empty.</param>
/// <param name="Intercepts">The intercept of each function.</param>
/// <param name="FeatureImportances">Those of trees, also boosted ones; else empty.</param>
/// <param name="Iterations">Those of gradient boosting; else null.</param>
/// <param name="Warnings">What in the table may not have been read as it was meant.</param>
internal sealed record FitDocument(
    string Model,
    string Target,
    double Score,
    long TrainRows,
    long TestRows,
    int Rounds,
    double? MeanSquaredError,
    double? MeanAbsoluteError,
    double? RocAuc,
    double? AveragePrecision,
    double? LogLoss,
    IReadOnlyList<ClassCurve> Curves,
    IReadOnlyList<ClassScore> Classes,
    IReadOnlyList<IReadOnlyList<long>> ConfusionMatrix,
    IReadOnlyList<string> Features,
    IReadOnlyList<IReadOnlyList<double>> Coefficients,
    IReadOnlyList<double> Intercepts,
    IReadOnlyList<double> FeatureImportances,
    int? Iterations,
    IReadOnlyList<string> Warnings)
{
    /// <summary>The cross-validated models, the best first; empty without <c>--folds</c> or <c>--model auto</c>.</summary>
    public IReadOnlyList<RankedModel> Ranking { get; init; } = [];

    public static FitDocument From(string model, ModelReport report, ModelScore score) => new(
        model,
        report.Target,
        score.Score,
        report.Rows,
        score.Rows,
        report.Rounds,
        score.MeanSquaredError,
        score.MeanAbsoluteError,
        score.RocAuc,
        score.AveragePrecision,
        score.LogLoss,
        score.Curves,
        score.Classes,
        score.ConfusionMatrix,
        report.Features,
        report.Coefficients,
        report.Intercepts,
        report.FeatureImportances,
        report.Iterations,
        report.Warnings);
}
