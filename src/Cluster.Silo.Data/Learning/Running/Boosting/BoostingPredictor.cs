using Cluster.Learning.Training;

namespace Cluster.Learning.Running;

/// <summary>Boosted trees, with the <see cref="Booster.Losses"/> of their training.</summary>
internal sealed record BoostingPredictor(BoostedModel Model, double[] Losses, bool StopsEarly = false) : Predictor
{
    private const string NoSplit =
        "No tree found a split, so the model predicts the same for all rows. Lower MinSamplesLeaf, or train on more rows.";

    /// <inheritdoc cref="Booster.StoppedTooSoon"/>
    public bool StoppedTooSoon { get; init; }

    public override double[] Predict(FeatureBlock block) => Model.Predict(block);

    public override (double[] Values, double[][]? Scores) PredictWithScores(FeatureBlock block, int classes)
    {
        if (classes == 0)
            return (Predict(block), null);
        var scores = Model.Scores(block);
        var known = Model.Loss.Classes.Zip(Model.Loss.Probabilities(scores)).ToDictionary();
        return (Model.Decide(scores), [.. Enumerable.Range(0, classes).Select(i => known.GetValueOrDefault(i) ?? new double[block.Rows])]);
    }

    public override ModelReport Describe(ModelReport report) => report with
    {
        FeatureImportances = Model.FeatureImportances(report.Features.Count),
        Iterations = Model.Trees.Length / Model.Loss.Baseline.Length,
        ValidationScores = StopsEarly ? Array.ConvertAll(Losses, loss => -loss) : [],
        Warnings = [.. report.Warnings, .. Warnings()],
    };

    private IEnumerable<string> Warnings()
    {
        if (Array.TrueForAll(Model.Trees, tree => tree.Length == 1))
            yield return NoSplit;
        if (StoppedTooSoon)
            yield return "The training stopped while its loss was still falling, since Tol is large for this target. Set Tol to 0.";
        if (TrainingWarnings.Divergence(Losses) is { } rise)
            yield return $"{rise} Set L2Regularization to 1, or lower LearningRate.";
    }
}
