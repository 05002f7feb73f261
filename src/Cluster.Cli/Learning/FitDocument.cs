using Cluster.Learning;

namespace Cluster.Cli.Learning;

/// <summary>The output of <c>learning fit --json</c>.</summary>
/// <param name="Model">The kind of model, as <c>--model</c> names it.</param>
/// <param name="Target">The predicted column.</param>
/// <param name="Score">The accuracy on the held-out rows, or R² for regression.</param>
/// <param name="TrainRows">The number of training rows.</param>
/// <param name="TestRows">How many rows were held out.</param>
/// <param name="Rounds">How many passes over the table the training took.</param>
/// <param name="MeanSquaredError">Null for classification.</param>
/// <param name="MeanAbsoluteError">Null for classification.</param>
/// <param name="RocAuc">See <see cref="ModelScore.RocAuc"/>.</param>
/// <param name="AveragePrecision">See <see cref="ModelScore.AveragePrecision"/>.</param>
/// <param name="LogLoss">See <see cref="ModelScore.LogLoss"/>.</param>
/// <param name="Curves">See <see cref="ModelScore.Curves"/>.</param>
/// <param name="Classes">The scores of each class; empty for regression.</param>
/// <param name="ConfusionMatrix">For each true class, how many rows were predicted as each class.</param>
/// <param name="Features">The names of the features after all preparation.</param>
/// <param name="Coefficients">A linear model's coefficients by function and feature; otherwise empty.</param>
/// <param name="Intercepts">The intercept of each function.</param>
/// <param name="FeatureImportances">Empty unless the model consists of trees.</param>
/// <param name="Iterations">The number of gradient boosting iterations; null for other models.</param>
/// <param name="Warnings">Warnings about the table, the training, the scores and the published version.</param>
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

    /// <inheritdoc cref="ModelReport.Task"/>
    public string? Task { get; init; }

    /// <summary>How the model treats its target, and the option that chooses the other task.</summary>
    public string? TaskNote { get; init; }

    /// <inheritdoc cref="ModelScore.BaselineScore"/>
    public double? BaselineScore { get; init; }

    /// <inheritdoc cref="ModelScore.BaselineLogLoss"/>
    public double? BaselineLogLoss { get; init; }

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
        report.Warnings)
    {
        Task = report.Task,
        BaselineScore = score.BaselineScore,
        BaselineLogLoss = score.BaselineLogLoss,
    };
}
