using Cluster.Formats;
using Cluster.Learning.Training;

namespace Cluster.Learning.Running;

/// <summary>The training behind <see cref="MultinomialNB"/>.</summary>
internal static class NaiveBayesTraining
{
    /// <summary>The report holds all coefficients, and must fit a message.</summary>
    private const int MaxCoefficients = 4_000_000;

    public static async Task<Predictor> TrainAsync(MultinomialNB options, Trainer trainer)
    {
        if (!double.IsNormal(options.Alpha) || options.Alpha < 0)
            throw new TableException($"Alpha is {options.Alpha}; it must be a positive number.");
        var (features, classes) = (trainer.View.Features, trainer.View.Target!.Others);
        if (classes * features.Width > MaxCoefficients)
        {
            throw new TableException(
                $"{classes:N0} classes and {features.Width:N0} features need more than the {MaxCoefficients:N0} coefficients that "
                + "MultinomialNB can have. Set MaxFeatures or MinDf of the TfidfVectorizer, or drop columns.");
        }
        try
        {
            return new LinearClassPredictor(await trainer.RunAsync(new NaiveBayesPass(options.Alpha, options.FitPrior)));
        }
        catch (NegativeFeatureException e)
        {
            var cause = features.Scaler is not null || features.Reducers.Length > 0
                ? "The scaled or reduced features have"
                : $"Column '{trainer.View.Source.Columns[features.SourceOf(e.Feature)].Name}' has";
            throw new TableException($"{cause} negative values, and MultinomialNB needs counts. Use LogisticRegression.", e);
        }
    }
}
