using System.Globalization;
using Cluster.Learning.Training;

namespace Cluster.Learning.Running;

/// <summary>Tells users how good predictions are.</summary>
internal static class Scores
{
    private const string OtherClasses = "(not seen in training)";

    /// <summary>A number as the name of a class.</summary>
    public static string Text(double number) => number.ToString("r", CultureInfo.InvariantCulture);

    /// <summary>The scores of a comparison.</summary>
    /// <param name="comparison">The comparison.</param>
    /// <param name="classes">The names of the classes; none for numbers.</param>
    public static ModelScore Of(Comparison comparison, string[] classes)
    {
        if (comparison.Numbers is { } numbers)
            return new ModelScore
            {
                Score = numbers.R2,
                Rows = numbers.Rows,
                MeanSquaredError = numbers.MeanSquaredError,
                MeanAbsoluteError = numbers.MeanAbsoluteError,
            };

        var counts = comparison.Classes!;
        var all = Enumerable.Range(0, counts.Classes).ToArray();
        // The last class stands for those that were not seen in training, and is shown where rows have one.
        var shown = all.Where(truth => truth < classes.Length || all.Any(predicted => counts[truth, predicted] > 0)).ToArray();
        var matrix = shown.Select(truth => shown.Select(predicted => counts[truth, predicted]).ToArray()).ToArray();
        return new ModelScore
        {
            Score = counts.Accuracy,
            Rows = matrix.Sum(row => row.Sum()),
            Classes = [.. shown.Select((number, i) =>
            {
                var scores = counts.Score(number);
                return new ClassScore(
                    number < classes.Length ? classes[number] : OtherClasses, scores.Precision, scores.Recall, scores.F1, matrix[i].Sum());
            })],
            ConfusionMatrix = matrix,
        };
    }
}
