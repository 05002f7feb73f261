namespace Cluster.Learning.Training;

/// <summary>How per-class scores are averaged.</summary>
internal enum Average
{
    /// <summary>The mean over classes: rare ones count as much as common ones.</summary>
    Macro,

    /// <summary>The score over all predictions together.</summary>
    Micro,

    /// <summary>The mean over classes, weighted by row count.</summary>
    Weighted,
}

/// <summary>Precision, recall and F1 of one class, or their averages.</summary>
/// <param name="Precision">Of the rows predicted as the class, the share that belongs to it.</param>
/// <param name="Recall">Of the rows that belong to the class, the share predicted as such.</param>
/// <param name="F1">The harmonic mean of both.</param>
internal readonly record struct ClassScores(double Precision, double Recall, double F1);

/// <summary>Counts predictions by true and predicted class. The counts of parts of a table add up to those of the table.</summary>
internal sealed class ConfusionMatrix
{
    private readonly long[,] _counts;

    private ConfusionMatrix(long[,] counts) => _counts = counts;

    /// <summary>Number of class numbers, whether they occur or not.</summary>
    public int Classes => _counts.GetLength(0);

    /// <summary>How many rows of class <paramref name="truth"/> were predicted as class <paramref name="predicted"/>.</summary>
    public long this[int truth, int predicted] => _counts[truth, predicted];

    /// <summary>The fraction of correct predictions.</summary>
    public double Accuracy => (double)Right / Rows;

    private long Rows => _counts.Cast<long>().Sum();

    private long Right => Enumerable.Range(0, Classes).Sum(number => _counts[number, number]);

    /// <summary>Counts the predictions of some rows.</summary>
    /// <param name="truth">The true class numbers.</param>
    /// <param name="predicted">The predicted class numbers.</param>
    /// <param name="classes">Number of classes; all numbers are below it.</param>
    public static ConfusionMatrix Of(ReadOnlySpan<int> truth, ReadOnlySpan<int> predicted, int classes)
    {
        if (truth.Length != predicted.Length)
            throw new ArgumentException($"There are {truth.Length} rows but {predicted.Length} predictions.", nameof(predicted));
        var counts = new long[classes, classes];
        for (var row = 0; row < truth.Length; row++)
            counts[truth[row], predicted[row]]++;
        return new ConfusionMatrix(counts);
    }

    public ConfusionMatrix Merge(ConfusionMatrix other)
    {
        var counts = (long[,])_counts.Clone();
        for (var truth = 0; truth < Classes; truth++)
        {
            for (var predicted = 0; predicted < Classes; predicted++)
                counts[truth, predicted] += other[truth, predicted];
        }
        return new ConfusionMatrix(counts);
    }

    /// <summary>The scores of one class. A score with a zero denominator is 0.</summary>
    public ClassScores Score(int number) => Score(_counts[number, number], PredictedAs(number), RowsOf(number));

    /// <summary>The scores of all classes that occur among rows or predictions.</summary>
    public ClassScores Score(Average average)
    {
        if (average == Average.Micro)
            return Score(Right, Rows, Rows);
        var (precision, recall, f1, weights) = (0.0, 0.0, 0.0, 0L);
        for (var number = 0; number < Classes; number++)
        {
            if (RowsOf(number) + PredictedAs(number) == 0)
                continue;
            var (weight, scores) = (average == Average.Macro ? 1 : RowsOf(number), Score(number));
            precision += scores.Precision * weight;
            recall += scores.Recall * weight;
            f1 += scores.F1 * weight;
            weights += weight;
        }
        return new ClassScores(precision / weights, recall / weights, f1 / weights);
    }

    private static ClassScores Score(long right, long predicted, long rows) =>
        new(Share(right, predicted), Share(right, rows), Share(2 * right, predicted + rows));

    private static double Share(long part, long all) => all == 0 ? 0 : (double)part / all;

    private long RowsOf(int truth) => Enumerable.Range(0, Classes).Sum(predicted => _counts[truth, predicted]);

    private long PredictedAs(int predicted) => Enumerable.Range(0, Classes).Sum(truth => _counts[truth, predicted]);
}
