using System.Globalization;
using Cluster.Learning.Training;

namespace Cluster.Learning.Running;

/// <summary>Computes the quality metrics that users see.</summary>
internal static class Scores
{
    /// <summary>A number as the name of a class.</summary>
    public static string Text(double number) => number.ToString("r", CultureInfo.InvariantCulture);

    /// <summary>The scores of a comparison.</summary>
    /// <param name="comparison">The comparison.</param>
    /// <param name="classes">The names of the classes; none for numbers.</param>
    public static ModelScore Of(Comparison comparison, string[] classes)
    {
        if (comparison.Numbers is { } numbers)
        {
            return new ModelScore
            {
                Score = numbers.R2,
                Rows = numbers.Rows,
                MeanSquaredError = numbers.MeanSquaredError,
                MeanAbsoluteError = numbers.MeanAbsoluteError,
            };
        }

        var counts = comparison.Classes!;
        var all = Enumerable.Range(0, counts.Classes).ToArray();
        // The last class represents all classes not seen in training. It is shown only if it has rows.
        var shown = all.Where(truth => truth < classes.Length || all.Any(predicted => counts[truth, predicted] > 0)).ToArray();
        var matrix = shown.Select(truth => shown.Select(predicted => counts[truth, predicted]).ToArray()).ToArray();
        var rows = matrix.Sum(row => row.Sum());
        var curves = classes.Select((name, number) => CurveOf(comparison.Rows, name, number)).ToArray();
        // With two classes, scikit-learn treats the second as positive.
        var averaged = curves.Length == 2 ? curves[1..] : curves;
        return new ModelScore
        {
            Score = counts.Accuracy,
            Rows = rows,
            RocAuc = averaged.Average(curve => curve?.RocAuc),
            AveragePrecision = averaged.Average(curve => curve?.AveragePrecision),
            LogLoss = comparison.Loss?.Mean(rows),
            Curves = curves.OfType<ClassCurve>().ToArray(),
            Classes = [.. shown.Select((number, i) =>
            {
                var scores = counts.Score(number);
                var name = number < classes.Length ? classes[number] : ModelScore.OtherClasses;
                return new ClassScore(name, scores.Precision, scores.Recall, scores.F1, matrix[i].Sum());
            })],
            ConfusionMatrix = matrix,
        };
    }

    private static ClassCurve? CurveOf(List<ScoredRows> parts, string name, int number)
    {
        if (ProbabilityScores.Rank(Probabilities(true), Probabilities(false)) is not { } ranking)
            return null;
        var points = ranking.Points.ConvertAll(at => new CurvePoint(at.Threshold, at.FalsePositiveRate, at.Recall, at.Precision));
        return new ClassCurve(name, ranking.RocAuc, ranking.AveragePrecision, points);

        double[] Probabilities(bool ofClass) =>
            [.. parts.SelectMany(part => part.Probabilities[number].Where((_, row) => (part.Truth[row] == number) == ofClass))];
    }
}
